// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>A pod that cannot run says nothing about its data.</summary>
public sealed class SafeAdviceTests
{
    [Fact]
    public void A_canary_without_its_image_is_not_offered_for_replacement()
    {
        var run = new OperatorSimulation(seed: 0, TestResources.Cluster());
        run.Settle();

        run.ChangeSpec(spec => spec.Version = "2.0.0-bad");
        run.Run(300);

        Assert.Null(run.Cluster.Status.FindAction(ActionKinds.ReplaceMember));
    }

    [Fact]
    public void A_member_whose_node_cannot_pull_the_image_is_offered_only_a_repair()
    {
        var cluster = new ObservationBuilder(TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false))
            .WithPod(2, pod => pod with { Ready = false, Problem = "ImagePullBackOff", HasFailingImage = true })
            .WithProbe(2, new Observation.MemberProbe.Unreachable("refused"));

        Assert.Equal([ActionKinds.RepairMember], cluster.Plan().Status.Actions!.Select(action => action.Kind));
    }

    [Theory]
    [InlineData(8, null)]
    [InlineData(600, "only if no node will ever be able to use its volume")]
    public void An_evicted_member_that_waits_for_its_node_is_not_simply_offered_for_replacement(int seconds, string? condition)
    {
        var cluster = new ObservationBuilder(TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false));
        var evictedAt = cluster.Now.AddSeconds(-seconds);
        cluster.WithPod(2, pod => pod with { Ready = false, Node = null, Problem = "Unschedulable", ReadyChangedAt = null })
            .WithPod(2, pod => pod with { CreatedAt = evictedAt })
            .WithProbe(2, new Observation.MemberProbe.Unreachable("no address"));

        Assert.Equal(condition, cluster.Plan().Status.FindAction(ActionKinds.ReplaceMember)?.Description.Split(':')[0]);
    }

    [Fact]
    public void Retained_volumes_whose_pods_a_quota_rejects_are_not_offered_for_deletion()
    {
        var run = new OperatorSimulation(seed: 0, TestResources.Cluster());
        run.Settle();
        run.Kubernetes.PodsMax = 0;
        run.Reapply();
        run.Steps.Clear();

        run.Run(120);

        Assert.DoesNotContain(run.Steps, step => step.Reason.Contains("delete", StringComparison.Ordinal));
        Assert.Equal("store-0 has no pod: exceeded quota", run.Cluster.Status.Condition(ConditionTypes.Progressing).Message);
    }
}
