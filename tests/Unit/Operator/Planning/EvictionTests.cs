// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

public sealed class EvictionTests
{
    [Theory]
    [InlineData(1, "AlwaysAllow")]
    [InlineData(2, "AlwaysAllow")]
    [InlineData(3, "IfHealthyBudget")]
    public void Only_a_formed_cluster_of_three_voters_protects_pods_that_are_not_ready(int replicas, string policy)
    {
        var run = new OperatorSimulation(seed: 0, TestResources.Cluster(replicas));
        run.RunUntil(() => run.Raft.Members.Count > 0);
        Assert.Equal("AlwaysAllow", Policy(run));

        run.Settle();

        Assert.Equal(policy, Policy(run));
    }

    [Theory]
    [InlineData(new[] { 2 })]
    [InlineData(new[] { 1, 2 })]
    public void The_protection_lasts_through_a_replacement_and_a_lost_quorum(int[] lost)
    {
        var run = new OperatorSimulation(seed: 0, TestResources.Cluster());
        run.Settle();

        run.Inject(VolumeFault.ClaimDeleted, lost);

        for (var second = 0; second < 400; second++)
        {
            run.Run(1);
            Assert.Equal("IfHealthyBudget", Policy(run));
        }
    }

    [Theory]
    [InlineData(true, false, false, true)]
    [InlineData(false, false, false, false)]
    [InlineData(true, true, false, false)]
    [InlineData(true, false, true, false)]
    public void Karpenter_is_asked_to_keep_local_volumes_unless_a_user_has_chosen(bool isLocal, bool onPod, bool inSpec, bool annotates)
    {
        var resource = TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false);
        resource.Spec.PodAnnotations = inSpec ? new Dictionary<string, string> { [Labels.DoNotDisrupt] = "false" } : null;
        var cluster = new ObservationBuilder(resource)
            .WithVolume(1, volume => volume with { IsLocal = isLocal })
            .WithPod(1, pod => pod with { HasDisruptionChoice = onPod });

        var step = cluster.Plan().Step;

        Assert.Equal(annotates ? "store-1" : null, (step as Step.ProtectPod)?.Name);
    }

    private static string Policy(OperatorSimulation run) =>
        run.Kubernetes.Objects.OfType<V1PodDisruptionBudget>().Single().Spec.UnhealthyPodEvictionPolicy;
}
