// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Planning.Preview;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>Compares the predictions of <c>kubectl raft plan</c> with the simulation.</summary>
public sealed class PreviewTests
{
    private static readonly string[] Compared =
        ["AddLearner", "PromoteLearner", "DrainMember", "RemoveMember", "MoveLeader", "DeletePod", "ResizeVolume", "RecreateStatefulSet"];

    [Theory]
    [InlineData(3, 5, "1", "8Gi")]
    [InlineData(5, 3, "1", "8Gi")]
    [InlineData(3, 1, "1", "8Gi")]
    [InlineData(1, 3, "2", "8Gi")]
    [InlineData(3, 3, "2", "9Gi")]
    [InlineData(5, 3, "2", "9Gi")]
    [InlineData(3, 3, "1", "4Gi")]
    [InlineData(1, 1, "1", "4Gi")]
    public void The_operator_takes_the_predicted_steps(int before, int after, string version, string size)
    {
        var run = new OperatorSimulation(seed: 1, TestResources.Cluster(before));
        run.Settle();
        run.ChangeSpec(spec => (spec.Replicas, spec.Version, spec.Storage.Size) = (after, version, size));
        var objects = run.Observe() with { StatefulSet = Copy(run.Kubernetes.StatefulSet!) };

        var preview = PlanPreview.Create(Copy(run.Cluster), objects, run.Kubernetes.Now);
        run.Steps.Clear();
        run.Settle();

        Assert.Null(preview.Obstacle);
        Assert.Equal(
            run.Steps.Select(step => step.EventReason).Where(Compared.Contains),
            preview.Steps.Select(step => step.Action).Where(Compared.Contains));
    }

    [Theory]
    [InlineData(4, false, "WithTemporaryMember", 1)]
    [InlineData(3, false, "WithTemporaryMember", null)]
    [InlineData(3, true, "InPlace", 0)]
    public void Names_the_kind_of_a_move(int nodes, bool isApproved, string kind, int? tolerance)
    {
        var run = new OperatorSimulation(1, TestResources.Cluster(configure: spec => spec.Placement = new() { RequireSpread = "Nodes" }));
        run.Kubernetes.Scheduler.Nodes.AddRange(Enumerable.Range(0, nodes).Select(number => new WorkerNode($"{number}", "zone")));
        run.Settle();
        run.ChangeSpec(spec => spec.Storage.StorageClassName = "fast");
        run.Cluster.SetAnnotation(Labels.ApproveMove, isApproved ? "2-of-3-members/fast/8Gi" : null);

        var preview = PlanPreview.Create(run.Cluster, run.Observe(), run.Kubernetes.Now);

        Assert.Equal(kind, preview.Move);
        if (tolerance is null)
            Assert.EndsWith("raft.io/approve-move=2-of-3-members/fast/8Gi", preview.Obstacle);
        else
            Assert.Equal((null, tolerance.Value), (preview.Obstacle, preview.LowestTolerance));
    }

    [Fact]
    public void Ends_at_a_member_for_which_the_placement_leaves_no_node()
    {
        var run = new OperatorSimulation(1, TestResources.Cluster(configure: spec => spec.Placement = new() { RequireSpread = "Nodes" }));
        run.Kubernetes.Scheduler.Nodes.AddRange(Enumerable.Range(0, 3).Select(number => new WorkerNode($"{number}", "zone")));
        run.Settle();
        run.ChangeSpec(spec => spec.Replicas = 5);

        Assert.StartsWith("spec.placement leaves no node", PlanPreview.Create(run.Cluster, run.Observe(), run.Kubernetes.Now).Obstacle);
    }

    [Fact]
    public void Names_the_hold_for_which_an_update_waits()
    {
        var run = new OperatorSimulation(1, TestResources.Cluster());
        run.Settle();
        run.ChangeSpec(spec => (spec.Version, spec.Updates.Hold) = ("2", true));

        Assert.EndsWith("waits for spec.updates.hold", PlanPreview.Create(run.Cluster, run.Observe(), run.Kubernetes.Now).Obstacle);
    }

    private static T Copy<T>(T value) => KubernetesJson.Deserialize<T>(KubernetesJson.Serialize(value!));
}
