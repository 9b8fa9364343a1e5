// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>
/// Finds out whether this member is sick. The Raft paper assumes that a member either works or stops, so heartbeats suffice to detect a
/// failure. But a member with a stalled disk, or with a link that loses large packets, answers heartbeats and gets nothing done. Each
/// member therefore compares its progress with the cluster's. If all members are equally slow, none is sick.
/// </summary>
internal static class Diagnosis
{
    // All durations are in election timeouts.

    /// <summary>How long a follower may be stuck. The leader gets one timeout, because all clients wait for it.</summary>
    private const int FollowerTimeouts = 3;

    /// <summary>How far a member may be behind while it advances. Its linearizable reads take this long.</summary>
    private const int BehindTimeouts = 5;

    /// <summary>A log write that takes this long outlasts every request, so no comparison is needed.</summary>
    private const int DiskTimeouts = 7;

    /// <summary>How long a member may stay on an entry that another has applied. Large commands vary in duration.</summary>
    private const int StoreTimeouts = 20;

    /// <summary>How long a store that accepts no writes may leave its files unchanged, while another member applies entries.</summary>
    private const int StuckStoreTimeouts = 2;

    /// <summary>How long log writes must be slow before the disk counts as slow, and fast before it has recovered.</summary>
    private const int SlowTimeouts = 5;

    /// <summary>How long the leader's entries may fail to reach a follower that responds to heartbeats.</summary>
    private const int ReplicationTimeouts = 2;

    /// <summary>How long a member remembers that it could not replicate. A follower has no way to test whether that has changed.</summary>
    private const int CannotReplicateTimeouts = 30;

    public static void Tick(RaftState raft)
    {
        var health = raft.Health;
        health.CannotReplicateTicks = Math.Max(0, health.CannotReplicateTicks - 1);
        health.SlowResignationPause = Math.Max(0, health.SlowResignationPause - 1);
        (health.IsReceiving, health.HasReceivedBytes) = (health.HasReceivedBytes, false);
        if (raft.LeaderState is { } leader)
        {
            CheckReplication(raft, leader);
            MeasureRoom(raft, leader);
        }

        CheckDisk(raft);
        CheckLog(raft);
        CheckStore(raft);
    }

    /// <summary>Returns the most serious of this member's ailments.</summary>
    public static Ailment Of(RaftState raft) => raft.Health switch
    {
        { IsDamaged: true } => Ailment.DamagedStore,
        { Disk.IsLate: true } => Ailment.StalledDisk,
        { Log.IsLate: true, Disk: { IsIdle: false } disk } when disk.Delay >= raft.Options.ElectionTicks => Ailment.StalledDisk,
        { Store.IsLate: true, IsBacklogged: true } => Ailment.StalledStore,
        { Log.IsLate: true, IsReceivingSnapshot: false } when raft.Health.Log.Stuck > raft.Options.ElectionTicks => Ailment.MissingEntries,
        { Log.IsLate: true } => Ailment.CatchingUp,
        { Store.IsLate: true } => Ailment.StalledStore,
        { UnreachableLeader: { } leader } when leader == raft.LeaderId => Ailment.LeaderUnreachable,
        { CannotReplicateTicks: > 0 } => Ailment.CannotReplicate,
        { IsSlow: true } => Ailment.SlowDisk,
        _ => Ailment.None,
    };

    /// <summary>Returns the report for a heartbeat.</summary>
    public static HealthReport Report(RaftState raft, Progress? follower = null) => new(
        Of(raft), IsWriting: IsBusy(raft), raft.CommitIndex, raft.LastApplied, raft.Health.CommitDelay,
        IsSendingSnapshot: follower is { State: ReplicationState.Snapshot, FailedSnapshots: 0 },
        Room: (raft.Role == Role.Leader ? raft.Health.QuorumRoom : null) ?? raft.Health.Room, raft.Health.SuspectsLinks);

    public static void HandleLeaderReport(RaftState raft, HealthReport? received)
    {
        if (received is not { } report)
            return;

        var health = raft.Health;
        health.ClusterCommit = LogIndex.Max(health.ClusterCommit, report.Commit);
        health.ClusterApplied = LogIndex.Max(health.ClusterApplied, report.Applied);
        health.CommitDelay = report.CommitDelay;
        health.IsLeaderWaitingForDisk = report.IsWriting && report.CommitDelay >= raft.Options.ElectionTicks;
        health.SuspectsLinks = report.SuspectsLinks;
        health.QuorumRoom = report.Room;
        health.LeaderAilment = report.Ailment;
        health.IsReceivingSnapshot = report.IsSendingSnapshot;

        // The pause applies to the whole cluster, so the successor of a slow leader observes it too.
        if (report.Ailment == Ailment.SlowDisk)
            health.SlowResignationPause = raft.Options.SlowResignationPauseTicks;
    }

    public static void HandleFollowerReport(RaftState raft, Progress member, HealthReport? report)
    {
        member.Health = report;
        raft.Health.ClusterApplied = LogIndex.Max(raft.Health.ClusterApplied, report?.Applied ?? LogIndex.Zero);
    }

    private static bool IsBusy(RaftState raft) =>
        raft.Writes.Completed < raft.Writes.Started || (raft.Role != Role.Leader && (raft.Health.IsReceiving || raft.Health.IsBacklogged));

    /// <summary>Measures how long commits take, and checks whether the followers would be better off with another leader.</summary>
    private static void CheckReplication(RaftState raft, LeaderState leader)
    {
        leader.Commits.Tick(raft.CommitIndex.Value, raft.Log.Last.Index.Value);
        raft.Health.CommitDelay = Math.Max(leader.Commits.Delay, raft.Health.CommitDelay - 1); // one quick commit proves little

        raft.Health.SuspectsLinks = leader.Members.Any(static member => member is { IsActive: true, Ailment: Ailment.LeaderUnreachable });

        var (fit, served) = (0, 1);
        foreach (var member in leader.Members)
        {
            member.MeasureStarvation(raft.Log.Last.Index);
            if (member.Id == raft.Id || !member.IsFit)
                continue;

            fit++;
            if (member.StarvedTicks <= ReplicationTimeouts * raft.Options.ElectionTicks && member.Ailment != Ailment.LeaderUnreachable)
                served++;
        }

        var quorum = raft.Rules.QuorumSize(raft.Configuration.Voters.Count);
        leader.IsCutOff = raft.Rules.IsCutOff(served, fit, quorum);
        if (leader.IsCutOff)
            raft.Health.CannotReplicateTicks = CannotReplicateTimeouts * raft.Options.ElectionTicks;
    }

    public static void MeasureRoom(RaftState raft, LeaderState leader) => raft.Health.QuorumRoom = FindRoom(raft, leader, static _ => 0);

    /// <summary>
    /// Finds the room that a quorum of the active voters has. Until a member has reported, it is assumed to be like this one.
    /// </summary>
    /// <param name="getBytesAfter">Returns the space that the entries after an index will take.</param>
    public static long FindRoom(RaftState raft, LeaderState leader, Func<LogIndex, long> getBytesAfter)
    {
        var own = raft.Health.Room - getBytesAfter(raft.LastApplied);
        return leader.Members
            .Where(member => member.IsVoter && (member.Id == raft.Id || member.IsActive))
            .Select(member => member.Id == raft.Id ? own
                : member.Health is { } report ? report.Room - getBytesAfter(report.Applied)
                : own)
            .OrderDescending()
            .Take(raft.Rules.QuorumSize(raft.Configuration.Voters.Count))
            .LastOrDefault(long.MaxValue);
    }

    private static void CheckDisk(RaftState raft)
    {
        var (health, timeout) = (raft.Health, raft.Options.ElectionTicks);
        health.Disk.Tick(raft.Writes.Completed, raft.Writes.Started);
        health.Disk.Judge(health.Disk.Excess > DiskTimeouts * timeout);

        // An idle disk gives no evidence, so the suspicion only fades. Neither does a single write that stalls.
        var hasEvidence = !health.Disk.IsIdle && health.Disk.Stuck <= FollowerTimeouts * timeout;
        var isSlow = raft.Rules.IsSlow(health.Disk.Delay, health.CommitDelay, raft.Options.HeartbeatTicks);
        var (change, limit) = (!isSlow ? -timeout : hasEvidence ? timeout : -1, SlowTimeouts * timeout * timeout);
        health.Slowness = Math.Clamp(health.Slowness + change, 0, limit);
        health.IsSlow = health.IsSlow ? health.Slowness > 0 : health.Slowness == limit;
    }

    private static void CheckLog(RaftState raft)
    {
        var (health, limit) = (raft.Health, raft.Options.ElectionTicks * (raft.Role == Role.Leader ? 1 : FollowerTimeouts));
        health.Log.Tick(
            LogIndex.Min(raft.CommitIndex, raft.Writes.DurableIndex).Value, LogIndex.Max(raft.CommitIndex, health.ClusterCommit).Value,
            isAdvancing: raft.Role != Role.Leader && (health.IsReceiving || health.IsBacklogged));
        health.Log.Judge(raft.Rules.IsLeftBehind(health.Log.Excess, health.CommitDelay, limit)
            || raft.Rules.IsLeftBehind(health.Log.Waiting, health.CommitDelay, BehindTimeouts * raft.Options.ElectionTicks));
    }

    private static void CheckStore(RaftState raft)
    {
        var (health, timeout) = (raft.Health, raft.Options.ElectionTicks);
        health.Store.Tick(raft.LastApplied.Value, LogIndex.Min(raft.LastApplying, health.ClusterApplied).Value);
        health.StoreStuckTicks = health.IsStoreStuck ? health.StoreStuckTicks + 1 : 0;
        health.Store.Judge(health.Store.Excess > StoreTimeouts * timeout
            || raft.Rules.IsLeftBehind(
                health.StoreStuckTicks, health.CommitDelay, (health.Store.Stuck > 0 ? StuckStoreTimeouts : DiskTimeouts) * timeout));
    }
}
