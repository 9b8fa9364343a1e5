// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

public sealed class ScalingTests
{
    [Fact]
    public void Finishes_adding_a_learner_after_an_operator_crash()
    {
        var builder = Cluster(4).WithUninitializedMember(3)
            .WithMember(3, learner: true, started: false).WithVolume(3, volume => volume with { Joining = true });

        var step = builder.PlanStep<Step.InitializeMember>();

        Assert.Equal((ObservationBuilder.Id(3), false), (step.MemberId, step.FormNewCluster));
    }

    [Fact]
    public void A_quota_for_one_more_pod_adds_one_member_even_if_the_last_pod_was_created_first()
    {
        var run = new OperatorSimulation(seed: 0, TestResources.Cluster());
        run.Settle();
        run.Kubernetes.PodsMax = 4;

        run.ChangeSpec(spec => spec.Replicas = 7);
        run.RunUntil(() => run.Kubernetes.Pods.Count == 4);
        Assert.NotEqual(3, run.Kubernetes.Pods.Keys.Last());
        run.RunUntil(() => run.Raft.Voters.Count() == 4);

        run.Kubernetes.PodsMax = null;
        run.Settle();
    }

    [Fact]
    public void Removes_a_learner_that_is_no_longer_needed()
    {
        var builder = Cluster(3).WithMember(3, learner: true, started: false);

        Assert.Equal(ObservationBuilder.Id(3), builder.PlanStep<Step.RemoveMember>().MemberId);
    }

    /// <summary>The learner may have acknowledged entries that were lost with its previous volume.</summary>
    [Fact]
    public void Removes_a_learner_whose_volume_was_replaced_before_its_first_start() =>
        Cluster(4).WithUninitializedMember(3).WithMember(3, learner: true, started: false).PlanStep<Step.RemoveMember>();

    [Theory]
    [InlineData(100_000, typeof(Step.PromoteLearner))]
    [InlineData(50_000, typeof(Step.Wait))]
    public void Promotes_a_learner_after_it_has_caught_up(int applied, Type expected)
    {
        var builder = Cluster(2).WithMember(1, learner: true).WithStatus(1, applied: (ulong)applied);

        Assert.IsType(expected, builder.Plan().Step);
    }

    [Fact]
    public void Deletes_the_PVC_of_a_removed_member_before_reusing_its_ordinal()
    {
        var builder = Cluster(4, members: 3).WithVolume(3, volume => volume with { MemberId = ObservationBuilder.Id(3) });

        Assert.Equal("volume-3", builder.PlanStep<Step.DeleteVolumeClaim>().Uid);
    }

    [Fact]
    public void Scales_in_by_transferring_leadership_then_removing_the_member_then_its_pod()
    {
        var builder = Cluster(3, members: 5).WithLeader(4);

        Assert.Equal("store-0", builder.PlanStep<Step.MoveLeader>().ToName);
        Assert.Equal("store-4", builder.WithLeader(0).PlanStep<Step.DrainMember>().Pod.Name);
        Assert.Equal(ObservationBuilder.Id(4), builder.WithFinishedDrains().PlanStep<Step.RemoveMember>().MemberId);
        Assert.Equal(4, builder.WithoutMember(4).PlanStep<Step.ScaleStatefulSet>().Replicas);
    }

    [Theory]
    [InlineData(5, 3, 2)]
    [InlineData(7, 5, 2)]
    [InlineData(7, 3, 3)]
    [InlineData(3, 1, 1)]
    public void The_leaving_members_leave_the_Service_together_as_long_as_a_quorum_stays_in_it(int from, int to, int together)
    {
        var run = new OperatorSimulation(seed: 0, TestResources.Cluster(from));
        run.Settle();

        run.ChangeSpec(spec => spec.Replicas = to);
        run.RunUntil(() => run.Steps.OfType<Step.RemoveMember>().Any());

        Assert.Equal(together, run.Steps.TakeWhile(step => step is not Step.RemoveMember).OfType<Step.DrainMember>().Count());
        run.Settle();
    }

    [Fact]
    public void A_leader_that_leaves_later_hands_over_first() =>
        Assert.Equal("store-0", Cluster(3, members: 5).WithLeader(3).PlanStep<Step.MoveLeader>().ToName);

    [Fact]
    public void The_next_removal_does_not_wait_for_the_pod_of_the_previous_one()
    {
        var builder = Cluster(3, members: 5).WithoutMember(4).WithFinishedDrains();
        builder.StatefulSet!.Spec.Replicas = 4;

        Assert.Equal(ObservationBuilder.Id(3), builder.PlanStep<Step.RemoveMember>().MemberId);
    }

    [Fact]
    public void A_removal_waits_only_for_the_rest_of_the_time_in_which_the_routes_change()
    {
        var builder = Cluster(3, members: 4).WithReports(report => report with { IsReady = true, DrainingFor = TimeSpan.FromSeconds(8) });
        builder.WithPod(3, pod => pod with { Ready = false, ReadyChangedAt = builder.Now - TimeSpan.FromSeconds(2.5) });

        var wait = builder.PlanStep<Step.Wait>().RequeueAfter;
        builder.Now += wait;

        Assert.Equal(TimeSpan.FromSeconds(0.5), wait);
        Assert.NotNull(builder.PlanStep<Step.RemoveMember>().Drained);
    }

    [Fact]
    public void Does_not_remove_a_healthy_member_if_the_cluster_would_lose_quorum() =>
        Cluster(2, members: 3).WithUnreachableMember(1).PlanStep<Step.Wait>();

    [Fact]
    public void Reverts_a_manual_scale_in_of_the_StatefulSet()
    {
        var builder = Cluster(3);
        builder.StatefulSet!.Spec.Replicas = 1;

        Assert.Equal(3, builder.PlanStep<Step.ScaleStatefulSet>().Replicas);
    }

    private static ObservationBuilder Cluster(int replicas, int? members = null) =>
        new(TestResources.Cluster(replicas, configure: spec => spec.DisruptionBudget.Enabled = false), members);
}
