// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Tests;

public sealed class RollingUpdateTests
{
    [Fact]
    public void Restarts_the_highest_ordinal_first() =>
        Assert.Equal("store-8", Cluster(9).WithOutdatedPods([.. Enumerable.Range(0, 9)]).PlanStep<Step.DeletePod>().Name);

    [Fact]
    public void Restarts_the_leader_last_after_one_leadership_transfer()
    {
        var builder = Cluster().WithLeader(2).WithOutdatedPods(0, 1, 2);

        Assert.Equal("store-1", builder.PlanStep<Step.DeletePod>().Name);
        builder.WithPod(1, pod => pod with { TemplateHash = builder.CurrentHash });
        Assert.Equal("store-0", builder.PlanStep<Step.DeletePod>().Name);
        builder.WithPod(0, pod => pod with { TemplateHash = builder.CurrentHash });
        Assert.Equal("store-0", builder.PlanStep<Step.MoveLeader>().ToName);
        Assert.Equal("store-2", builder.WithLeader(0).PlanStep<Step.DeletePod>().Name);
    }

    [Fact]
    public void Waits_until_the_previous_pod_is_ready_and_has_caught_up()
    {
        var builder = Cluster().WithOutdatedPods(0, 1).WithStatus(2, applied: 10);
        builder.PlanStep<Step.Wait>();

        builder.WithStatus(2).WithPod(2, pod => pod with { Ready = false });
        builder.PlanStep<Step.Wait>();
    }

    [Fact]
    public void Waits_while_a_learner_catches_up()
    {
        var builder = Cluster().WithOutdatedPods(0, 1).WithMember(2, learner: true).WithStatus(2, applied: 10);

        Assert.Contains("catching up", builder.PlanStep<Step.Wait>().Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Restarts_a_single_member_without_a_leadership_transfer() =>
        Assert.Equal("store-0", Cluster(1).WithOutdatedPods(0).PlanStep<Step.DeletePod>().Name);

    [Fact]
    public void Pauses_the_rollout_if_an_updated_pod_cannot_start() =>
        Cluster().WithOutdatedPods(0, 1).WithUnreachableMember(2, "ImagePullBackOff").PlanStep<Step.Wait>();

    [Fact]
    public void Replaces_the_broken_pod_first_after_the_template_is_fixed()
    {
        var builder = Cluster().WithOutdatedPods(0, 1, 2).WithUnreachableMember(2, "ImagePullBackOff");

        Assert.Equal("store-2", builder.PlanStep<Step.DeletePod>().Name);
    }

    [Fact]
    public void Replaces_broken_pods_after_the_template_is_fixed_even_without_a_quorum()
    {
        var builder = Cluster().WithOutdatedPods(1, 2).WithUnknownMemberList()
            .WithUnreachableMember(1, "CrashLoopBackOff").WithUnreachableMember(2, "CrashLoopBackOff");

        Assert.Equal("store-2", builder.PlanStep<Step.DeletePod>().Name);
    }

    /// <summary>
    /// store-2 and store-3 have been removed, so they do not start. Their pods are deleted only after quorum is restored, which requires
    /// the corrected template for store-1.
    /// </summary>
    [Fact]
    public void Pods_of_removed_members_do_not_delay_the_rollout_of_a_fixed_template()
    {
        var builder = Cluster(1, members: 4).WithoutMember(3).WithUnreachableMember(3).WithoutMember(2).WithUnreachableMember(2)
            .WithOutdatedPods(1).WithUnreachableMember(1, "ImagePullBackOff");
        Assert.Equal("store-1", builder.PlanStep<Step.DeletePod>().Name);

        builder.WithUnknownMemberList().Cluster.Status.Members =
        [
            new MemberStatus { Name = "store-0", Id = "1" }, new MemberStatus { Name = "store-1", Ordinal = 1, Id = "2" },
        ];
        Assert.Equal("store-1", builder.PlanStep<Step.DeletePod>().Name);
    }

    [Fact]
    public void A_rolling_update_can_be_put_on_hold()
    {
        var builder = Cluster(configure: spec => spec.Updates.Hold = true);
        var previous = new DesiredState(TestResources.Cluster(version: "0"));
        builder.StatefulSet = previous.StatefulSet(3, previous.Template, previous.StorageSize);
        foreach (var ordinal in new[] { 0, 1, 2 })
            builder.WithPod(ordinal, pod => pod with { TemplateHash = TemplateHash.Of(previous.Template) });

        var plan = builder.Plan();

        Assert.IsType<Step.Nothing>(plan.Step);
        Assert.Equal("Held", plan.Status.Condition(ConditionTypes.UpToDate).Reason);
    }

    [Fact]
    public void Waits_for_other_clusters_to_finish_updating()
    {
        var builder = Cluster().WithOutdatedPods(0, 1, 2);
        builder.CanStartRollout = false;

        var queued = builder.Plan();
        Assert.IsType<Step.Wait>(queued.Step);
        Assert.Equal("Queued", queued.Status.Condition(ConditionTypes.UpToDate).Reason);
        Assert.Equal(Phases.Running, queued.Status.Phase);

        builder.WithUnreachableMember(2, "ImagePullBackOff");
        Assert.Equal("store-2", builder.PlanStep<Step.DeletePod>().Name);
    }

    [Fact]
    public void A_rolling_update_that_has_started_does_not_wait_for_other_clusters()
    {
        var builder = Cluster().WithOutdatedPods(0, 1, 2);
        builder.Cluster.Status = builder.Plan().Status;

        builder.CanStartRollout = false;

        builder.PlanStep<Step.DeletePod>();
    }

    [Fact]
    public void A_rollout_counts_as_active_until_the_last_pod_is_healthy()
    {
        var builder = Cluster(1).WithOutdatedPods(0);
        builder.Cluster.Status = builder.Plan().Status;

        Assert.True(IsRolling(builder.WithPod(0, _ => null)));
        Assert.True(IsRolling(builder.WithUnreachableMember(0, "ImagePullBackOff")));

        builder.Cluster.Spec.Updates.Hold = true;
        Assert.False(IsRolling(builder));

        builder.Cluster.Spec.Updates.Hold = false;
        builder.WithStatus(0).WithPod(0, pod => pod with { Ready = true, Problem = null });
        Assert.Equal("True", builder.Plan().Status.Condition(ConditionTypes.UpToDate).Status);
    }

    [Fact]
    public void A_rollout_that_cannot_start_does_not_count_as_active()
    {
        var (conflicting, invalid) = (Cluster(), Cluster());
        conflicting.StatefulSet!.Metadata.OwnerReferences = null;
        invalid.Cluster.Spec.Storage.StorageClassName = "another";

        Assert.All(
            [conflicting, invalid, Cluster().WithUnknownMemberList(), Cluster().WithUnreachableMember(2, "Unschedulable")],
            builder => Assert.False(IsRolling(builder.WithOutdatedPods(0, 1, 2))));
    }

    [Fact]
    public void The_requeue_interval_grows_while_a_rollout_is_queued()
    {
        var builder = Cluster().WithOutdatedPods(0, 1, 2);
        builder.CanStartRollout = false;
        var first = builder.Plan();
        builder.Cluster.Status = first.Status;

        builder.Now += TimeSpan.FromMinutes(10);

        Assert.True(builder.Plan().RequeueAfter > first.RequeueAfter);
    }

    [Fact]
    public void Kubectl_rollout_restart_restarts_every_pod_once()
    {
        var builder = Cluster();
        builder.StatefulSet!.Spec.Template = PodTemplateBuilder.Build(builder.Cluster);
        builder.StatefulSet.Spec.Template.Metadata.Annotations[Labels.RestartedAt] = "2026-01-01T02:00:00+01:00";

        AssertRestartsOnce(builder, "2026-01-01T02:00:00+01:00");
    }

    [Fact]
    public void RestartAt_triggers_one_rolling_restart_at_the_scheduled_time()
    {
        var builder = Cluster(configure: spec => spec.RestartAt = TestResources.Start.UtcDateTime + TimeSpan.FromHours(2));
        builder.PlanStep<Step.Nothing>();

        builder.Now += TimeSpan.FromHours(1);

        AssertRestartsOnce(builder, "2026-01-01T02:00:00Z");
    }

    private static void AssertRestartsOnce(ObservationBuilder builder, string request)
    {
        var updated = Assert.IsType<V1StatefulSet>(builder.PlanStep<Step.UpdateObject>().Target);
        updated.Metadata.Uid = "set-uid";
        builder.StatefulSet = updated;
        Assert.Equal("store-2", builder.PlanStep<Step.DeletePod>().Name);

        foreach (var ordinal in new[] { 0, 1, 2 })
            builder.WithPod(ordinal, pod => pod with { TemplateHash = TemplateHash.Of(updated.Spec.Template), RestartedAt = request });
        builder.PlanStep<Step.Nothing>();

        // Recreating the StatefulSet, as volume expansion does, must not trigger another restart.
        builder.StatefulSet = null;
        var replacement = Assert.IsType<V1StatefulSet>(builder.PlanStep<Step.CreateObject>().Target);
        Assert.Equal(TemplateHash.Of(updated.Spec.Template), TemplateHash.Of(replacement.Spec.Template));
    }

    private static ObservationBuilder Cluster(int replicas = 3, int? members = null, Action<RaftClusterSpec>? configure = null) => new(
        TestResources.Cluster(replicas, configure: spec =>
        {
            spec.DisruptionBudget.Enabled = false;
            configure?.Invoke(spec);
        }),
        members);

    private static bool IsRolling(ObservationBuilder builder) => RecordedProgress.Of(builder.Cluster, builder.Plan().Status).IsRolling;
}
