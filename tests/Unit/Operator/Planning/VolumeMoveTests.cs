// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

public sealed class VolumeMoveTests
{
    [Theory]
    [InlineData(1, "fast", "8Gi", false)]
    [InlineData(2, "fast", "16Gi", false)]
    [InlineData(3, "fast", "8Gi", false)]
    [InlineData(3, "fast", "16Gi", true)]
    [InlineData(3, null, "4Gi", true)]
    [InlineData(5, null, "4Gi", false)]
    public void Moves_the_leader_last_and_never_has_fewer_voters(int replicas, string? name, string size, bool isOfEarlierRelease)
    {
        var run = Start(replicas);
        foreach (var claim in run.Kubernetes.Claims.Values.Where(_ => isOfEarlierRelease))
            (claim.GivenClass, claim.GivenBytes) = (null, null);
        var (before, leader) = (run.Raft.Members.ConvertAll(member => member.Id), run.Raft.LeaderId);
        run.ChangeSpec(spec => (spec.Storage.StorageClassName, spec.Storage.Size) = (name, size));
        Finish(run, replicas);

        var removed = run.Steps.OfType<Step.RemoveMember>().Select(step => step.MemberId).Where(before.Contains).ToList();
        Assert.Equal((replicas, leader), (removed.Count, removed[^1]));
        Assert.Equal(Enumerable.Range(0, replicas), run.Kubernetes.Claims.Keys);
        Assert.DoesNotContain(run.Steps, step => step is Step.ResizeVolume);
        Assert.DoesNotContain(run.Events, one => one.IsWarning);
    }

    [Theory]
    [InlineData(1, "8Gi")]
    [InlineData(3, "4Gi")]
    public void A_class_that_does_not_exist_costs_no_member_and_reverting_it_ends_the_move(int replicas, string size)
    {
        var run = Start(replicas);
        var before = run.Raft.Members.ToList();
        run.ChangeSpec(spec => (spec.Storage.StorageClassName, spec.Storage.Size) = ("missing", size));
        run.Run(600);
        Assert.Equal(VolumeReport.CannotStart, run.Cluster.Status.Condition(ConditionTypes.MovingVolumes).Reason);

        run.ChangeSpec(spec => (spec.Storage.StorageClassName, spec.Storage.Size) = (null, "8Gi"));
        Finish(run, replicas);
        Assert.Equal(before, run.Raft.Members);
        Assert.Equal(Enumerable.Range(0, replicas), run.Kubernetes.Claims.Keys);
    }

    [Fact]
    public void The_class_of_a_new_cluster_can_be_corrected()
    {
        var run = new OperatorSimulation(1, TestResources.Cluster(configure: spec => spec.Storage.StorageClassName = "missing"));
        run.Run(30);
        run.ChangeSpec(spec => spec.Storage.StorageClassName = "fast");
        run.Settle();
        Assert.All(run.Kubernetes.Claims.Values, claim => Assert.Equal("fast", claim.Class));
    }

    [Fact]
    public void Neither_a_volume_that_a_user_has_expanded_nor_naming_the_default_class_starts_a_move()
    {
        var run = Start(3);
        run.Kubernetes.Claims[1].Size = new("20Gi");
        run.ChangeSpec(spec => spec.Storage.StorageClassName = "standard");
        run.Run(60);
        Assert.DoesNotContain(run.Steps, step => step is Step.ScaleStatefulSet or Step.RemoveMember);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Omitting_the_class_starts_a_move_only_if_it_is_not_the_default(bool isDefault)
    {
        var observed = new ObservationBuilder(TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false))
            .WithVolume(1, volume => volume with { GivenClass = "standard", StorageClass = "standard", HasDefaultClass = isDefault });

        Assert.Equal(isDefault ? Phases.Running : Phases.Moving, observed.Plan().Status.Phase);
    }

    [Theory]
    [InlineData(3, "fast", "2-of-3-members/fast/8Gi", 3)]
    [InlineData(3, "fast", "2-of-3-members/other/8Gi", 0)]
    [InlineData(3, "missing", "2-of-3-members/missing/8Gi", 0)]
    [InlineData(2, "fast", "1-of-2-members/fast/8Gi", 0)]
    public void A_move_in_place_needs_three_members_its_approval_and_a_volume(int replicas, string name, string approval, int moved)
    {
        var run = new OperatorSimulation(
            1, TestResources.Cluster(replicas, "1", spec => spec.Placement = new() { RequireSpread = "Nodes" }));
        run.Kubernetes.Scheduler.Nodes.AddRange(Enumerable.Range(0, replicas).Select(number => new WorkerNode($"{number}", "zone")));
        run.Settle();

        run.Cluster.SetAnnotation(Labels.ApproveMove, approval);
        run.ChangeSpec(spec => spec.Storage.StorageClassName = name);
        run.Run(300);

        Assert.Equal((moved, replicas), (run.Steps.Count(step => step is Step.RemoveMember), run.Kubernetes.Pods.Count));
        Assert.Equal("True", run.Cluster.Status.Condition(moved > 0 ? ConditionTypes.Ready : ConditionTypes.Stalled).Status);
        Assert.Equal(moved > 0 ? null : approval, run.Cluster.GetAnnotation(Labels.ApproveMove));
    }

    [Fact]
    public void A_member_leaves_the_client_Service_before_its_removal()
    {
        var run = Start(3);
        run.ChangeSpec(spec => spec.Replicas = 2);

        run.RunUntil(() => run.Plan().Step is Step.RemoveMember);

        Assert.Equal([true, true, false], run.Kubernetes.Pods.Values.Select(pod => pod.Ready));
    }

    [Fact]
    public void Reverting_a_growth_starts_a_move()
    {
        var run = Start(3);
        run.ChangeSpec(spec => spec.Storage.Size = "16Gi");
        run.Settle();
        run.ChangeSpec(spec => spec.Storage.Size = "8Gi");
        Finish(run, 3);
        Assert.Equal(4, run.Steps.Count(step => step is Step.RemoveMember));
    }

    [Fact]
    public void Refuses_a_size_that_leaves_the_store_no_room_but_still_repairs_members()
    {
        var observed = new ObservationBuilder(TestResources.Cluster()).WithReports(report => report with { StoreBytes = 2L << 30 });
        observed.Cluster.Spec.Storage.Size = "2Gi";
        observed.Cluster.Spec.DisruptionBudget.Enabled = false;
        var plan = Planner.Plan(new(observed.Cluster), observed.Build(), observed.Now);
        Assert.False(plan.Step.Changes);
        Assert.Contains("at least 2688Mi", plan.Status.Condition(ConditionTypes.Stalled).Message);

        observed.WithUninitializedMember(2);
        Assert.IsType<Step.RemoveMember>(Planner.Plan(new(observed.Cluster), observed.Build(), observed.Now).Step);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Members_leave_volumes_that_are_marked_for_deletion_instead_of_restarting(int replicas)
    {
        var run = Start(replicas);
        foreach (var claim in run.Kubernetes.Claims.Values)
            claim.Terminating = true;
        run.ChangeSpec(spec => spec.PodLabels = new Dictionary<string, string> { ["a"] = "b" });
        run.Kubernetes.LacksVolumes = true;
        run.Run(300);
        Assert.Equal("True", run.Cluster.Status.Condition(ConditionTypes.VolumeDeleting).Status);
        Assert.DoesNotContain(run.Steps, step => step is Step.DeletePod or Step.RemoveMember);

        run.Kubernetes.LacksVolumes = false;
        Finish(run, replicas);
        Assert.Equal("False", run.Cluster.Status.Condition(ConditionTypes.VolumeDeleting).Status);
    }

    private static OperatorSimulation Start(int replicas)
    {
        var cluster = TestResources.Cluster(replicas, configure: spec => spec.Storage.Retention.WhenScaled = VolumeRetentionSpec.Retain);
        var run = new OperatorSimulation(seed: 1, cluster);
        run.Settle();
        run.Steps.Clear();
        run.Events.Clear();
        return run;
    }

    private static void Finish(OperatorSimulation run, int replicas)
    {
        run.Run(1);
        run.RunUntil(() =>
        {
            Assert.InRange(run.Raft.Voters.Count(run.Raft.IsRunning), replicas, replicas + 1);
            return run.Steps[^1] is Step.Nothing;
        });
        run.Settle();
    }
}
