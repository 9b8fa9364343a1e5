// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.Rules;
using Raft.Consensus.State;

namespace Raft.Consensus;

/// <summary>An immutable copy of a member's state.</summary>
public sealed record ConsensusStatus
{
    public required MemberId Id { get; init; }

    public required Role Role { get; init; }

    public required Term Term { get; init; }

    /// <summary>The current leader as known to this member, or <see cref="MemberId.None"/>.</summary>
    public required MemberId Leader { get; init; }

    /// <summary>
    /// Ticks since this member was last the leader or heard from one, or since startup if neither has happened. <see cref="Leader"/> does
    /// not reveal this, because a learner never campaigns and therefore remembers a silent leader.
    /// </summary>
    public long TicksWithoutLeader { get; init; }

    public Ailment Ailment { get; init; }

    /// <summary>Whether this member follows a leader that has recently reported that it can serve clients.</summary>
    public bool HasHealthyLeader { get; init; }

    /// <summary>On a leader, the target of the leadership transfer in progress, or <see cref="MemberId.None"/>.</summary>
    public required MemberId TransferTarget { get; init; }

    /// <summary>The last entry in the log.</summary>
    public required EntryId Last { get; init; }

    /// <summary>The last compacted entry, or <see cref="EntryId.Zero"/>.</summary>
    public required EntryId Base { get; init; }

    /// <inheritdoc cref="RaftState.LastDiscarded"/>
    public LogIndex LastDiscarded { get; init; }

    public required LogIndex Commit { get; init; }

    /// <summary>The highest commit index that this member has heard of. Its log may not reach that far.</summary>
    public LogIndex ClusterCommit { get; init; }

    public required LogIndex Applied { get; init; }

    /// <summary>The membership, including all changes that have taken effect on this member.</summary>
    public required Configuration Configuration { get; init; }

    /// <summary>The replication progress of all members, including this member. Empty unless this member is the leader.</summary>
    public required IReadOnlyDictionary<MemberId, MemberProgress> Progress { get; init; }

    internal static ConsensusStatus Create(RaftState raft) => new()
    {
        Id = raft.Id,
        Role = raft.Role,
        Term = raft.CurrentTerm,
        Leader = raft.LeaderId,
        TicksWithoutLeader = raft.TicksWithoutLeader,
        Ailment = Diagnosis.Of(raft),
        HasHealthyLeader = raft is { Role: Role.Follower, Health.LeaderAilment: { } ailment } && !ailment.PreventsServing()
            && raft.TicksWithoutLeader < raft.Options.ElectionTicks,
        TransferTarget = raft.LeaderState?.TransferTarget ?? MemberId.None,
        Last = raft.Log.Last,
        Base = raft.Log.Base,
        LastDiscarded = raft.LastDiscarded,
        Commit = raft.CommitIndex,
        ClusterCommit = LogIndex.Max(raft.CommitIndex, LogIndex.Max(raft.LeaderCommit, raft.Health.ClusterCommit)),
        Applied = raft.LastApplied,
        Configuration = raft.Configuration,
        Progress = (raft.LeaderState?.Members ?? []).ToDictionary(
            static member => member.Id,
            member => new MemberProgress(
                member.Match,
                member.Next,
                member.Id == raft.Id || member.IsActive,
                member.State == ReplicationState.Snapshot,
                member.WastedSnapshots > 0 && !member.Ailment.IsOwn() ? Ailment.TooSlow : member.Ailment)),
    };
}

/// <summary>A member's replication progress, as tracked by the leader.</summary>
/// <param name="Match">The highest index up to which the member's durable log is known to match the leader's log.</param>
/// <param name="Next">The index of the next entry to send.</param>
/// <param name="RecentlyActive">Whether the member has responded within the last one or two election timeouts.</param>
/// <param name="ReceivingSnapshot">Whether the leader has sent a snapshot that the member has not installed yet.</param>
/// <param name="Ailment">The ailment in the member's latest report, or one that the leader has found.</param>
public readonly record struct MemberProgress(
    LogIndex Match, LogIndex Next, bool RecentlyActive, bool ReceivingSnapshot, Ailment Ailment = Ailment.None);
