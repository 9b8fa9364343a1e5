// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>The type of a message. The numeric values are part of the peer protocol.</summary>
public enum MessageKind : byte
{
    /// <summary>Asks whether the receiver would vote for the sender (pre-vote; Raft thesis, §9.6).</summary>
    PreVoteRequest = 1,

    /// <summary>Responds to <see cref="PreVoteRequest"/>.</summary>
    PreVoteResponse = 2,

    /// <summary>Requests a vote (RequestVote; Raft paper, §5.2).</summary>
    VoteRequest = 3,

    /// <summary>Responds to <see cref="VoteRequest"/>.</summary>
    VoteResponse = 4,

    /// <summary>Replicates entries (AppendEntries; Raft paper, §5.3).</summary>
    AppendRequest = 5,

    /// <summary>Responds to <see cref="AppendRequest"/> and <see cref="SnapshotRequest"/>.</summary>
    AppendResponse = 6,

    /// <summary>Announces the leader, its commit index and its latest ReadIndex round.</summary>
    HeartbeatRequest = 7,

    /// <summary>Responds to <see cref="HeartbeatRequest"/> and confirms the ReadIndex round.</summary>
    HeartbeatResponse = 8,

    /// <summary>
    /// Replaces the receiver's log with a snapshot (InstallSnapshot; Raft paper, §7). The snapshot data is transferred separately.
    /// </summary>
    SnapshotRequest = 9,

    /// <summary>Asks the receiver to campaign immediately (leadership transfer; Raft thesis, §3.10).</summary>
    TimeoutNow = 10,
}

/// <summary>A message between two members. The kind determines which fields are used.</summary>
public sealed record Message
{
    public required MessageKind Kind { get; init; }

    public MemberId From { get; init; }

    public required MemberId To { get; init; }

    /// <summary>The sender's term. In a pre-vote request, the term for which the sender would campaign.</summary>
    public Term Term { get; init; }

    /// <summary>
    /// In an append request, the entry before <see cref="Entries"/> (prevLogIndex and prevLogTerm). In a vote request, the candidate's last
    /// entry. In an append response, the last matching entry or, if the request was rejected, the entry that did not match.
    /// </summary>
    public EntryId Log { get; init; }

    /// <summary>In an append or heartbeat request, the leader's commit index. In a response, the sender's durable commit index.</summary>
    public LogIndex Commit { get; init; }

    /// <summary>In a response, whether the vote or append request was rejected.</summary>
    public bool Reject { get; init; }

    /// <summary>
    /// In a rejection of an append request, the last entry at which the logs may match. The hint lets the leader resolve a conflict in one
    /// round trip per term instead of one per entry (Raft paper, §5.3).
    /// </summary>
    public EntryId Hint { get; init; }

    /// <summary>
    /// In a heartbeat, the ReadIndex round number (Raft thesis, §6.4). In a vote request, 1 marks a leadership transfer, during which
    /// members vote even if they have a leader.
    /// </summary>
    public ulong Context { get; init; }

    /// <summary>In a heartbeat or TimeoutNow, the sender's health, or null if some members would not understand it.</summary>
    public HealthReport? Health { get; init; }

    /// <summary>The entries to append. An append request without entries checks whether the logs match.</summary>
    public IReadOnlyList<LogEntry> Entries { get; init; } = [];

    /// <summary>The snapshot metadata. The consensus core leaves it null, and the snapshot sender fills it in.</summary>
    public SnapshotMetadata? Snapshot { get; init; }
}
