// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests;

/// <summary>Tests the handling of members with damaged data and of volumes that predate a cluster recovery.</summary>
public sealed class DamagedMemberTests
{
    private const int CannotStart = 65;
    private const int Failed = 70;
    private const int DataDamaged = 74;

    [Fact]
    public void Retains_the_volume_of_a_damaged_member_before_replacing_the_member()
    {
        var builder = Cluster(keepLostVolumes: true).WithFailedStarts(2, DataDamaged);
        Assert.Equal("volume-2", builder.PlanStep<Step.RetainVolume>().ClaimUid);

        builder.WithVolume(2, volume => volume with { Retained = true });
        var plan = builder.Plan();
        Assert.Equal(ObservationBuilder.Id(2), Assert.IsType<Step.RemoveMember>(plan.Step).MemberId);
        Assert.Equal("DataDamaged", plan.Status.Condition(ConditionTypes.Degraded).Reason);

        builder.WithoutMember(2);
        Assert.Equal("volume-2", builder.PlanStep<Step.DeleteVolumeClaim>().Uid);
    }

    /// <summary>Exit code 65 indicates an expired certificate, a locked directory or a newer data format, so the data is intact.</summary>
    [Fact]
    public void Keeps_a_member_that_cannot_start_but_has_intact_data() =>
        Cluster().WithFailedStarts(2, CannotStart, restarts: 100).PlanStep<Step.Wait>();

    [Fact]
    public void Does_not_replace_a_member_after_a_single_failure()
    {
        Cluster().WithFailedStarts(2, DataDamaged, restarts: 1).PlanStep<Step.Wait>();

        // A high restart count does not indicate damaged data if the pod was ready recently, because those restarts had other causes.
        var builder = Cluster().WithFailedStarts(2, DataDamaged, restarts: 100);
        builder.WithPod(2, pod => pod with { ReadyChangedAt = builder.Now - TimeSpan.FromSeconds(5) }).PlanStep<Step.Wait>();
    }

    [Fact]
    public void Replaces_a_member_with_a_failed_disk_only_if_all_other_members_are_healthy()
    {
        var builder = Cluster(5).WithFailedStarts(4, Failed);
        builder.PlanStep<Step.RemoveMember>();

        builder.WithUnreachableMember(3).PlanStep<Step.Wait>();
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Reports_two_damaged_members_without_replacing_them(int replicas)
    {
        var plan = Cluster(replicas).WithFailedStarts(1, DataDamaged).WithFailedStarts(2, DataDamaged).Plan();

        Assert.IsType<Step.Wait>(plan.Step);
        var condition = plan.Status.Condition(ConditionTypes.Degraded);
        Assert.Equal("DataDamaged", condition.Reason);
        Assert.Contains("store-1", condition.Message, StringComparison.Ordinal);
        Assert.Contains("store-2", condition.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Replaces_a_corrupt_leader_and_disarms_the_alarm()
    {
        var builder = Cluster().WithCorruptAlarms("memberID:1 alarm:CORRUPT ");
        Assert.Equal("Corrupt", builder.Plan().Status.Condition(ConditionTypes.Available).Reason);
        Assert.Equal("store-1", builder.PlanStep<Step.MoveLeader>().ToName);

        builder.WithLeader(1).WithCorruptAlarms("memberID:1 alarm:CORRUPT ");
        Assert.Equal(ObservationBuilder.Id(0), builder.PlanStep<Step.RemoveMember>().MemberId);

        // Disarm the alarm before adding a new member, because the cluster rejects writes while the alarm is active.
        builder.WithoutMember(0).PlanStep<Step.DisarmCorruptAlarm>();
    }

    [Fact]
    public void Waits_for_manual_repair_if_a_corrupt_alarm_names_no_member()
    {
        var plan = Cluster().WithCorruptAlarms("alarm:CORRUPT ").Plan();

        Assert.Contains("etcdctl endpoint hashkv", Assert.IsType<Step.Wait>(plan.Step).Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("alarm:CORRUPT ")]
    [InlineData("memberID:2 alarm:CORRUPT ", "memberID:3 alarm:CORRUPT ")]
    public void Does_not_report_corruption_as_quorum_loss(params string[] alarms)
    {
        var builder = Cluster().WithCorruptAlarms(alarms);
        builder.Cluster.Status = builder.Plan().Status;
        builder.Now += TimeSpan.FromHours(1);

        var status = builder.Plan().Status;

        Assert.Equal("False", status.Condition(ConditionTypes.QuorumLost).Status);
        Assert.Equal("Corrupt", status.Condition(ConditionTypes.Available).Reason);
        Assert.Equal("DataDamaged", status.Condition(ConditionTypes.Degraded).Reason);
    }

    [Fact]
    public void Replaces_a_member_only_after_three_consecutive_exits_with_the_same_code()
    {
        var builder = Cluster().WithFailedStarts(2, CannotStart, restarts: 10);
        for (var exits = 1; exits <= 3; exits++)
        {
            var plan = builder.WithPod(2, pod => pod with { ExitCode = Failed, Restarts = pod.Restarts + 1 }).Plan();
            Assert.Equal(exits == 3, plan.Step is Step.RemoveMember);
            builder.Cluster.Status = plan.Status;
        }

        builder.WithStatus(2).WithPod(2, pod => pod with { Ready = true, Problem = null });
        Assert.Null(builder.Plan().Status.Members![2].Failure);
    }

    [Fact]
    public void Keeps_a_member_if_the_image_may_be_the_cause_of_its_failure()
    {
        Cluster().WithMember(2, learner: true).WithFailedStarts(2, Failed).PlanStep<Step.Wait>();
        Cluster().WithOutdatedPods(0, 1).WithFailedStarts(2, Failed).PlanStep<Step.Wait>();
    }

    [Fact]
    public void Completes_each_requested_replacement_before_it_starts_the_next()
    {
        var builder = Cluster().WithPod(0, Annotate).WithPod(1, Annotate).WithPod(2, Annotate);
        Assert.Equal("store-1", builder.WithFinishedDrains().PlanStep<Step.RemoveMember>().Name);

        builder.WithoutMember(1).PlanStep<Step.DeleteVolumeClaim>();
        builder.WithUninitializedMember(1).WithPod(1, pod => pod with { ReplacementRequested = false }).PlanStep<Step.AddLearner>();

        builder.WithMember(1).WithStatus(1).WithPod(1, pod => pod with { Ready = true });
        Assert.Equal("store-1", builder.PlanStep<Step.MoveLeader>().ToName);
    }

    [Fact]
    public void A_replacement_request_does_not_block_other_steps()
    {
        Assert.Equal("store-2", Cluster().WithPod(1, Annotate).WithFailedStarts(2, DataDamaged).PlanStep<Step.RemoveMember>().Name);
        Cluster(1).WithPod(0, Annotate).WithOutdatedPods(0).PlanStep<Step.DeletePod>();
    }

    [Fact]
    public void Replaces_an_unhealthy_member_on_request()
    {
        Cluster().WithUnreachableMember(2).WithPod(2, Annotate).PlanStep<Step.RemoveMember>();
        Cluster(5).WithFailedStarts(1, DataDamaged).WithFailedStarts(2, DataDamaged).WithPod(2, Annotate).PlanStep<Step.RemoveMember>();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Transfers_leadership_to_a_member_that_is_not_being_replaced(int leader) =>
        Assert.Equal("store-2", Cluster().WithLeader(leader).WithPod(0, Annotate).WithPod(1, Annotate).PlanStep<Step.MoveLeader>().ToName);

    [Fact]
    public void Transfers_leadership_away_from_a_member_marked_for_replacement_before_adding_a_learner()
    {
        var builder = Cluster().WithLeader(1).WithPod(1, Annotate).WithoutMember(0).WithUninitializedMember(0);

        Assert.Equal("store-2", builder.PlanStep<Step.MoveLeader>().ToName);
    }

    [Fact]
    public void Removes_a_learner_on_request() =>
        Cluster().WithMember(2, learner: true).WithUnreachableMember(2).WithPod(2, Annotate).PlanStep<Step.RemoveMember>();

    [Fact]
    public void Removes_a_learner_with_damaged_data() =>
        Cluster().WithMember(2, learner: true).WithFailedStarts(2, DataDamaged).PlanStep<Step.RemoveMember>();

    [Fact]
    public void Replaces_a_healthy_member_on_request()
    {
        var builder = Cluster().WithPod(1, Annotate);

        Assert.Equal("store-1", builder.PlanStep<Step.DrainMember>().Pod.Name);
        Assert.Equal("store-1", builder.WithFinishedDrains().PlanStep<Step.RemoveMember>().Name);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Replaces_a_volume_that_predates_a_cluster_recovery(bool responds)
    {
        var former = new ClusterId(0xbad);
        var builder = Cluster(keepLostVolumes: true).WithoutMember(2).WithUnreachableMember(2)
            .WithVolume(2, volume => volume with { ClusterId = former });
        if (responds)
            builder.WithProbe(2, new MemberProbe.Initialized(former, ObservationBuilder.Id(2)));

        // The operator keeps a volume with an unknown cluster ID, because its data may still be needed.
        builder.PlanStep<Step.Wait>();

        builder.Cluster.Status.FormerClusterIds = [former.ToString()];
        builder.StatefulSet!.Spec.Template = ((k8s.Models.V1StatefulSet)builder.PlanStep<Step.UpdateObject>().Target).Spec.Template;
        Assert.Equal("volume-2", builder.PlanStep<Step.RetainVolume>().ClaimUid);
        builder.WithVolume(2, volume => volume with { Retained = true });
        Assert.Equal("volume-2", builder.PlanStep<Step.DeleteVolumeClaim>().Uid);
    }

    /// <summary>
    /// The current term must not affect the ranking, because a partitioned member can increase its term without receiving entries.
    /// </summary>
    [Fact]
    public void Ranks_surviving_members_by_their_last_log_entry_after_quorum_loss()
    {
        var builder = Cluster(5).WithUnreachableMember(2).WithUnreachableMember(3).WithUnreachableMember(4).WithUnknownMemberList();
        builder.WithProbe(0, Survivor(0, term: 90, lastLogTerm: 5, lastLogIndex: 200));
        builder.WithProbe(1, Survivor(1, term: 7, lastLogTerm: 7, lastLogIndex: 150));
        builder.Cluster.Status.QuorumMissingSince = TestResources.Start.UtcDateTime;

        var message = builder.Plan().Status.Condition(ConditionTypes.QuorumLost).Message!;

        Assert.Contains("most advanced first: store-1 (last entry: term 7, index 150), store-0", message, StringComparison.Ordinal);
    }

    private static PodView Annotate(PodView pod) => pod with { ReplacementRequested = true };

    private static MemberProbe.Initialized Survivor(int ordinal, ulong term, ulong lastLogTerm, ulong lastLogIndex) => new(
        ObservationBuilder.ClusterId, ObservationBuilder.Id(ordinal), "1",
        new MemberReport(Leader: null, term, CommitIndex: 100, AppliedIndex: 100, LastLogTerm: lastLogTerm, LastLogIndex: lastLogIndex));

    private static ObservationBuilder Cluster(int replicas = 3, bool keepLostVolumes = false) => new(
        TestResources.Cluster(replicas, configure: spec =>
        {
            spec.DisruptionBudget.Enabled = false;
            spec.Recovery.KeepLostVolumes = keepLostVolumes;
        }));
}
