// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Tests.Simulated;
using Xunit.Sdk;

namespace Raft.Operator.Planning.Tests;

/// <summary>
/// Recovers simulated clusters under continuous writes. The simulation fails if a leader lacks an acknowledged write, if two clusters
/// accept writes, or if a recovery step has no matching approval.
/// </summary>
public sealed class QuorumRecoveryTests
{
    private readonly OperatorSimulation _simulation =
        new(seed: 1, TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false));

    public QuorumRecoveryTests()
    {
        _simulation.Settle();
        _simulation.Steps.Clear();
    }

    private RaftClusterStatus Status => _simulation.Cluster.Status;

    private ClusterCondition Proposed => Status.Condition(ConditionTypes.RecoveryProposed);

    private IEnumerable<string> Changes => _simulation.Steps.Where(step => step.Changes).Select(step => step.EventReason);

    [Theory]
    [Trait("Scenario", "Q1")]
    [InlineData(VolumeFault.ClaimDeleted)]
    [InlineData(VolumeFault.ClaimDeletedOnLostNode)]
    [InlineData(VolumeFault.NodeDeleted)]
    [InlineData(VolumeFault.DataDamaged)]
    public void Recovers_from_the_survivor_and_loses_no_more_writes_than_the_proposal_stated(VolumeFault fault)
    {
        var (formerId, survivor) = (Status.ClusterId!, DiskOf(1));
        _simulation.Kubernetes.Pods[1].StartsInTicks = 10;
        _simulation.Run(5);
        _simulation.Inject(fault, 0, 2);
        var acknowledged = _simulation.Raft.Acknowledged;

        _simulation.Run(299);
        Assert.Empty(Changes);
        _simulation.Run(11);
        var proposal = $"{formerId}/store-1/{survivor.LastLogTerm}/{survivor.LastLogIndex}";
        Assert.EndsWith($"raftcluster store raft.io/approve-recovery={proposal}", Proposed.Message, StringComparison.Ordinal);
        Assert.Equal(fault != VolumeFault.ClaimDeleted, Proposed.Message!.Contains("node-0, node-2", StringComparison.Ordinal));
        _simulation.Run(600);
        Assert.Equal(["RecoveryProposed"], Changes);

        _simulation.Approve(proposal);
        _simulation.RunUntil(() => _simulation.Raft.LeaderId is not null, secondsMax: 60);
        _simulation.Settle(ticksMax: 120);

        Assert.Equal(acknowledged.TakeLast(5), _simulation.Raft.LostWrites);
        Assert.Equal(RecoveryStates.Done, Status.Recovery!.State);
        Assert.Equal([formerId], Status.FormerClusterIds);
        Assert.Contains(_simulation.Events, @event => @event.Reason == "QuorumLost");
        Assert.Contains("ClusterReformed", Changes);
    }

    [Fact]
    public void Asks_the_lost_members_until_the_fencing_begins_and_not_afterwards()
    {
        _simulation.Inject(VolumeFault.ClaimDeletedOnLostNode, 0, 2);
        _simulation.RunUntil(() => Status.Recovery?.State == RecoveryStates.Proposed);
        _simulation.Approve(Status.Recovery!.Proposal!);

        _simulation.RunUntil(() => Status.Recovery!.State == RecoveryStates.Approved);
        Assert.Equal(["store-0", "store-1", "store-2"], _simulation.Observe().Probes.Keys.Order());
        _simulation.RunUntil(() => Status.Recovery!.State == RecoveryStates.Fencing);
        Assert.Equal(["store-1"], _simulation.Observe().Probes.Keys);
    }

    /// <summary>The same accident can hit several members. Their volumes are then all that a salvage can use.</summary>
    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 2)]
    [InlineData(0, 1, 2)]
    public void Keeps_all_volumes_if_a_majority_reports_damage_at_once(params int[] ordinals)
    {
        _simulation.ChangeSpec(spec => spec.Recovery.KeepLostVolumes = false);
        var claims = _simulation.Kubernetes.Claims.Values.ToList();

        _simulation.Inject(VolumeFault.DataDamaged, ordinals);
        _simulation.Run(900);

        Assert.Empty(Changes.Except(["RecoveryProposed"]));
        Assert.Equal(claims, _simulation.Kubernetes.Claims.Values.Where(claim => !claim.Terminating));
    }

    [Fact]
    public void Reports_the_quorum_as_lost_if_a_recovery_is_proposed_early()
    {
        _simulation.ChangeSpec(spec => spec.Recovery.ProposeAfterSeconds = 10);
        _simulation.Inject(VolumeFault.ClaimDeleted, 0, 2);

        _simulation.Run(30);

        Assert.Equal(("True", "True"), (Proposed.Status, Status.Condition(ConditionTypes.QuorumLost).Status));
    }

    [Fact]
    [Trait("Scenario", "Q2")]
    public void Does_not_propose_a_recovery_during_a_partition()
    {
        var pods = _simulation.Kubernetes.Pods.Values.Skip(1).ToList();
        pods.ForEach(pod => pod.NodeLost = true);
        _simulation.Run(300);
        pods.ForEach(pod => _simulation.Kubernetes.Delete(pod));
        _simulation.Run(300);

        Assert.True(Status.Recovery is null, "a recovery was proposed");
        Assert.EndsWith("must return: store-1, store-2", Proposed.Message, StringComparison.Ordinal);
        pods.ForEach(pod => pod.NodeLost = false);
        _simulation.Settle();
        Assert.Empty(Changes);
    }

    [Theory]
    [Trait("Scenario", "Q3")]
    [InlineData(0, "c1")]
    [InlineData(1, "store-1")]
    [InlineData(2, "1")]
    [InlineData(3, "1")]
    public void Ignores_an_approval_for_a_different_cluster_survivor_or_log_position(int part, string value)
    {
        var parts = LoseQuorum().Split('/');
        parts[part] = value;

        _simulation.Approve(string.Join('/', parts));
        _simulation.Run(60);

        Assert.Equal(["RecoveryProposed", "ApprovalStale"], Changes);
    }

    [Fact]
    [Trait("Scenario", "Q3")]
    public void Ignores_an_approval_that_is_repeated_after_the_recovery_or_after_another_loss()
    {
        var proposal = LoseQuorum();
        _simulation.Approve(proposal);
        _simulation.Settle();
        _simulation.Steps.Clear();

        _simulation.Approve(proposal);
        LoseQuorum();
        _simulation.Approve(proposal);
        _simulation.Run(60);

        Assert.Equal(["ApprovalStale", "RecoveryProposed", "ApprovalStale"], Changes);
    }

    [Fact]
    [Trait("Scenario", "Q3")]
    public void Ignores_an_approval_that_precedes_the_proposal()
    {
        _simulation.Inject(VolumeFault.DataDamaged, 1, 2);
        _simulation.Approve($"{Status.ClusterId}/store-0/{DiskOf(0).LastLogTerm}/{DiskOf(0).LastLogIndex}");
        _simulation.Run(400);

        Assert.Equal(["ApprovalStale", "RecoveryProposed"], Changes);
    }

    [Theory]
    [Trait("Scenario", "Q3")]
    [InlineData(RecoveryStates.Proposed)]
    [InlineData(RecoveryStates.Approved)]
    [InlineData(RecoveryStates.Fencing)]
    public void Abandons_the_recovery_if_quorum_is_restored_after_the_approval(string state)
    {
        var id = Status.ClusterId;
        _simulation.Approve(LoseQuorum());
        RunUntil(state);

        DiskOf(1).ExitCode = DiskOf(2).ExitCode = 0;
        _simulation.Tick();
        _simulation.Settle();

        Assert.Equal((id, RecoveryStates.None), (Status.ClusterId, Status.Recovery!.State));
        Assert.Contains(state == RecoveryStates.Fencing ? "ApprovalUsed" : "ApprovalStale", Changes);
        Assert.DoesNotContain("MemberFenced", Changes);
    }

    [Fact]
    [Trait("Scenario", "Q4")]
    public void Fenced_members_keep_their_volumes_but_cannot_elect_a_leader_when_they_return()
    {
        var claims = _simulation.Kubernetes.Claims.Values.Skip(1).ToList();
        _simulation.Approve(LoseQuorum());
        _simulation.RunUntil(() => _simulation.Raft.LeaderId is not null);

        claims.ForEach(claim => claim.Disk.ExitCode = 0);
        _simulation.Settle();

        foreach (var claim in claims)
        {
            var rebound = _simulation.Rebind(claim.Ordinal, claim.Disk);
            _simulation.Settle();
            Assert.True(claim.Retained && rebound.Retained);
            Assert.NotSame(claim.Disk, DiskOf(claim.Ordinal));
        }

        Assert.Equal(claims.Select(claim => claim.Uid), Status.FencedVolumes!.Select(volume => volume.ClaimUid));
        Assert.Empty(_simulation.Raft.LostWrites);
    }

    [Theory]
    [Trait("Scenario", "Q4")]
    [InlineData(false)]
    [InlineData(true)]
    public void A_former_majority_that_returns_at_the_same_time_cannot_elect_a_leader(bool holdsUpdates)
    {
        var disks = new[] { DiskOf(1), DiskOf(2) };
        var survivor = _simulation.Kubernetes.Pods[0];
        _simulation.ChangeSpec(spec => spec.Updates.Hold = holdsUpdates);
        _simulation.Approve(LoseQuorum());
        _simulation.Settle();
        Assert.Same(survivor, _simulation.Kubernetes.Pods[0]);

        // The recovered cluster needs a quorum without the two ordinals, so that it continues to accept writes.
        _simulation.ChangeSpec(spec => spec.Replicas = 5);
        _simulation.Settle();
        Array.ForEach(disks, disk => disk.ExitCode = 0);
        _simulation.ChangeSpec(spec => spec.Paused = true);
        Claim[] rebound = [_simulation.Rebind(1, disks[0]), _simulation.Rebind(2, disks[1])];
        _simulation.Run(30);
        _simulation.ChangeSpec(spec => spec.Paused = false);
        _simulation.Settle();

        Assert.All(rebound, claim => Assert.True(claim.Retained));
        Assert.Empty(_simulation.Raft.LostWrites);
    }

    [Fact]
    [Trait("Scenario", "Q4")]
    public void Pods_that_were_pending_during_the_recovery_cannot_start_former_members()
    {
        var kubernetes = _simulation.Kubernetes;
        var disks = new[] { DiskOf(1), DiskOf(2) };
        _simulation.Approve(LoseQuorum());
        kubernetes.LacksVolumes = true;
        RunUntil(RecoveryStates.Rebuilding);
        _simulation.Run(20);

        // An administrator makes the retained volumes available, and Kubernetes binds them to the pending PVCs.
        foreach (var (index, disk) in disks.Index())
        {
            disk.ExitCode = 0;
            kubernetes.Claims[index + 1] = new Claim(index + 1, kubernetes.NextUid(), _simulation.Desired.StorageSize) { Disk = disk };
        }

        kubernetes.LacksVolumes = false;
        for (var second = 0; second < 20; second++)
            _simulation.Tick();
        _simulation.Settle();

        Assert.Empty(_simulation.Raft.LostWrites);
    }

    [Theory]
    [Trait("Scenario", "Q5")]
    [InlineData(true)]
    [InlineData(false)]
    public void Completes_even_if_every_step_is_interrupted_and_the_survivor_crashes(bool crashesBeforeItsCommit)
    {
        var survivor = DiskOf(0);
        _simulation.Approve(LoseQuorum());
        HashSet<string> interrupted = [];

        for (var second = 0; second < 300; second++)
        {
            var step = _simulation.Plan().Step;
            var isFirstAttempt = interrupted.Add(step is RecoveryStep.RecordRecovery ? step.EventReason : step.Reason);
            var crashes = isFirstAttempt && step is RecoveryStep.ForceNewCluster;
            if (!(crashes && crashesBeforeItsCommit))
                _simulation.Execute(step, isInterrupted: isFirstAttempt);
            if (crashes)
                _simulation.Kubernetes.Pods[0].StartsInTicks = 20;
            _simulation.Tick();
        }

        _simulation.Settle(ticksMax: 1);
        Assert.Same(survivor, DiskOf(0));
        Assert.Equal(survivor.Cluster, _simulation.Kubernetes.Claims[0].ClusterId);
        Assert.Single(Status.FormerClusterIds!);
        Assert.Empty(_simulation.Raft.LostWrites);
    }

    [Fact]
    [Trait("Scenario", "Q6")]
    public void Prefers_the_higher_last_term_to_the_longer_log()
    {
        _simulation.ChangeSpec(spec => spec.Replicas = 5);
        _simulation.Settle();
        // The leader appends entries that never commit, while the other members elect a new leader.
        _simulation.Kubernetes.Pods[0].StartsInTicks = 20;
        DiskOf(0).Writes = DiskOf(0).Writes.AddRange(Enumerable.Range(-100, 100));
        _simulation.Run(10);
        _simulation.Inject(VolumeFault.NodeDeleted, 1, 2, 4);

        _simulation.Kubernetes.Pods[3].StartsInTicks = 350;
        _simulation.Run(320);
        Assert.Contains("may have newer data: store-3", Proposed.Message, StringComparison.Ordinal);
        _simulation.Run(40);
        Assert.Equal("store-3", Status.Recovery!.Survivor!.Name);
        Assert.True(DiskOf(3).LastLogIndex < DiskOf(0).LastLogIndex);

        _simulation.Approve(Status.Recovery.Proposal!);
        _simulation.Settle();
        Assert.Empty(_simulation.Raft.LostWrites);
    }

    [Fact]
    [Trait("Scenario", "Q7")]
    public void Restores_in_place_if_no_member_survives()
    {
        var (formerId, backedUp) = (Status.ClusterId!, _simulation.Raft.Acknowledged);
        _simulation.Run(60);
        var archived = _simulation.Raft.Acknowledged;
        _simulation.Agent.AddBackup("foreign", "c1", archived);
        _simulation.Agent.AddBackup("damaged", formerId, archived, BackupVerificationStatus.Damaged);
        _simulation.Run(10);
        _simulation.Inject(VolumeFault.NodeDeleted, 0, 1, 2);
        _simulation.Run(400);
        Assert.Equal("NoBackup", Proposed.Reason);

        _simulation.Agent.AddBackup("nightly", formerId, backedUp);
        _simulation.Agent.Stored = archived;
        RunUntil(RecoveryStates.Proposed);
        _simulation.Approve($"restore/nightly/{backedUp.Count}");
        _simulation.Settle();

        Assert.Equal(
            new RestoreOrigin.NamedBackup(new(new("space", "store", formerId), "nightly"), RecoveryPoint.Latest),
            Assert.Single(_simulation.Agent.Attempts).Origin);
        Assert.Equal(10, _simulation.Raft.LostWrites.Count);
    }

    [Fact]
    [Trait("Scenario", "Q7")]
    public void Requires_a_new_approval_before_falling_back_from_damaged_data_to_an_earlier_state()
    {
        var agent = _simulation.Agent;
        agent.AddBackup("older", Status.ClusterId!, [-1]);
        agent.AddBackup("newer", Status.ClusterId!, [-1, -2], BackupVerificationStatus.Inconclusive);
        (agent.Defect, agent.ReachableIndex) = (AgentFailureReason.BackupDamaged, 7);
        _simulation.Inject(VolumeFault.NodeDeleted, 0, 1, 2);
        RunUntil(RecoveryStates.Proposed);

        foreach (var next in (string[])["newer/7", "newer/2", "older/1"])
        {
            _simulation.Approve(Status.Recovery!.Proposal!);
            _simulation.Run(100);
            Assert.Equal(RecoveryStates.Proposed, Status.Recovery.State);
            Assert.Equal($"restore/{next}/{Status.ClusterId}", Status.Recovery.Proposal);
        }

        agent.Defect = null;
        _simulation.Approve(Status.Recovery!.Proposal!);
        _simulation.Settle();
        Assert.Equal([null, 7, 2, 1], agent.Attempts.Select(task => ((RestoreOrigin.NamedBackup)task.Origin).Target!.LogIndex));
    }

    [Fact]
    public void A_second_recovery_can_restore_a_backup_of_the_original_cluster_and_jumps_again()
    {
        _simulation.Agent.AddBackup("nightly", Status.ClusterId!, [-1]);
        _simulation.Approve(LoseQuorum());
        RunUntil(RecoveryStates.Rebuilding);
        _simulation.Inject(VolumeFault.NodeDeleted, 0);
        RunUntil(RecoveryStates.Proposed);

        _simulation.Approve($"restore/nightly/1/{Status.ClusterId}");
        _simulation.Settle();

        Assert.Null(Assert.Single(_simulation.Agent.Attempts).BumpRevision);
    }

    [Fact]
    public void Reports_when_the_survivor_fell_behind_and_that_a_backup_is_newer()
    {
        _simulation.Kubernetes.Pods[0].StartsInTicks = 200;
        var stopped = _simulation.Kubernetes.Now;
        _simulation.Run(100);
        _simulation.Agent.AddBackup("nightly", Status.ClusterId!, _simulation.Raft.Acknowledged);
        LoseQuorum();
        _simulation.Run(1);

        Assert.Contains($"until about {stopped:u}", Proposed.Message, StringComparison.Ordinal);
        Assert.Contains("the backup store has newer data", Proposed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Needs_a_new_approval_if_the_survivor_is_lost_during_the_recovery()
    {
        _simulation.Agent.AddBackup("nightly", Status.ClusterId!, _simulation.Raft.Acknowledged);
        _simulation.Approve(LoseQuorum());
        RunUntil(RecoveryStates.Reforming);

        _simulation.Inject(VolumeFault.NodeDeleted, 0);
        _simulation.Run(100);

        Assert.Equal((RecoveryStates.Proposed, "nightly"), (Status.Recovery!.State, Status.Recovery.Backup?.Name));
        _simulation.Approve(Status.Recovery.Proposal!);
        _simulation.Settle();
    }

    [Fact]
    public void Does_not_propose_a_restore_while_a_member_may_have_its_data()
    {
        _simulation.Agent.AddBackup("nightly", Status.ClusterId!, _simulation.Raft.Acknowledged);
        _simulation.Kubernetes.Pods[0].NodeLost = true;
        _simulation.Inject(VolumeFault.NodeDeleted, 1, 2);
        _simulation.Run(400);

        Assert.Equal("SurvivorsUnreachable", Proposed.Reason);
        Assert.Empty(Changes);
    }

    [Fact]
    public void Releases_the_fenced_volumes_if_keepLostVolumes_is_false()
    {
        _simulation.ChangeSpec(spec => spec.Recovery.KeepLostVolumes = false);
        _simulation.Approve(LoseQuorum());
        _simulation.Settle();

        Assert.Equal(["RecoveryDone", "ReleaseVolume", "ReleaseVolume", "RecordHistory"], Changes.TakeLast(4));
    }

    [Fact]
    [Trait("Scenario", "Q2")]
    public void Detects_a_rule_that_counts_unreachable_members_as_lost()
    {
        _simulation.Rules = BrokenRecoveryRules.UnreachableCountsAsLost;
        AssertFails("a recovery was proposed", Does_not_propose_a_recovery_during_a_partition);
    }

    [Fact]
    [Trait("Scenario", "Q3")]
    public void Detects_a_rule_that_accepts_any_approval()
    {
        _simulation.Rules = BrokenRecoveryRules.AnyApprovalMatches;
        AssertFails("without a matching approval", () => Ignores_an_approval_for_a_different_cluster_survivor_or_log_position(3, "1"));
    }

    [Fact]
    [Trait("Scenario", "Q4")]
    public void Detects_a_rule_that_skips_fencing()
    {
        _simulation.Rules = BrokenRecoveryRules.NoFencing;
        AssertFails("two clusters accept writes", Fenced_members_keep_their_volumes_but_cannot_elect_a_leader_when_they_return);
    }

    [Fact]
    [Trait("Scenario", "Q4")]
    public void Detects_a_rule_that_omits_the_fenced_cluster_IDs()
    {
        _simulation.Rules = BrokenRecoveryRules.NoFencedClusterIds;
        AssertFails("two clusters accept writes", () => A_former_majority_that_returns_at_the_same_time_cannot_elect_a_leader(false));
    }

    [Fact]
    [Trait("Scenario", "Q4")]
    public void Detects_a_missing_rule_for_unfenced_pods()
    {
        _simulation.Rules = Planner.Rules.RemoveAll(rule => rule.Name == "unfenced pod");
        AssertFails("two clusters accept writes", Pods_that_were_pending_during_the_recovery_cannot_start_former_members);
    }

    private static void AssertFails(string message, Action scenario) =>
        Assert.Contains(message, Assert.ThrowsAny<XunitException>(scenario).Message, StringComparison.Ordinal);

    /// <summary>Damages the data of ordinals 1 and 2, and returns the proposal.</summary>
    private string LoseQuorum()
    {
        _simulation.Inject(VolumeFault.DataDamaged, 1, 2);
        RunUntil(RecoveryStates.Proposed);
        return Status.Recovery!.Proposal!;
    }

    private void RunUntil(string state) => _simulation.RunUntil(() => Status.Recovery?.State == state);

    private Disk DiskOf(int ordinal) => _simulation.Kubernetes.Claims[ordinal].Disk;
}
