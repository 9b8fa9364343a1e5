// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>The type of an entry's data. The numeric values are part of the log format.</summary>
public enum EntryKind : byte
{
    /// <summary>
    /// A command for the state machine. A command without data is the no-op that a new leader appends (Raft paper, §8).
    /// </summary>
    Command = 0,

    /// <summary>An encoded <see cref="Raft.Consensus.ConfigurationChange"/>.</summary>
    ConfigurationChange = 1,
}

/// <summary>An immutable log entry.</summary>
/// <param name="Id">Term and index.</param>
/// <param name="Kind">The type of the data.</param>
/// <param name="Data">The proposed bytes. The consensus core only interprets configuration changes.</param>
public sealed record LogEntry(EntryId Id, EntryKind Kind, ReadOnlyMemory<byte> Data);

/// <summary>The state that a member must persist in addition to its log (Raft paper, figure 2, "persistent state").</summary>
/// <param name="Term">The latest term that the member has seen.</param>
/// <param name="Vote">The candidate that received the member's vote in this term, or <see cref="MemberId.None"/>.</param>
/// <param name="Commit">
/// The highest index known to be committed. The paper does not require it to be durable, because a member relearns it from the leader. It
/// is normally persisted along with other changes; only a pending configuration change forces a separate write.
/// </param>
public readonly record struct HardState(Term Term, MemberId Vote, LogIndex Commit);

/// <summary>Describes the contents of a snapshot.</summary>
/// <param name="Last">The last entry that the snapshot contains.</param>
/// <param name="Configuration">The membership as of that entry.</param>
public sealed record SnapshotMetadata(EntryId Last, Configuration Configuration);
