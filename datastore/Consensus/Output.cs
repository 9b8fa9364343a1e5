// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>
/// Work for the caller, returned by <see cref="ConsensusModule.TakeOutput"/> (<c>Ready</c> in etcd raft). Process the properties in
/// declaration order.
/// </summary>
public sealed record Output
{
    /// <summary>
    /// Send these messages. They need not wait for this output to be persisted, because the consensus core holds back any message that
    /// depends on the write.
    /// </summary>
    public IReadOnlyList<Message> Messages { get; init; } = [];

    /// <summary>If not null, replace the log and the state machine with this snapshot, whose data has already been received.</summary>
    public SnapshotMetadata? InstallSnapshot { get; init; }

    /// <summary>If not null, persist this hard state.</summary>
    public HardState? HardState { get; init; }

    /// <summary>
    /// Append these entries to the durable log. If the log already has an entry at the first index, remove it and all later ones
    /// first.
    /// </summary>
    public IReadOnlyList<LogEntry> Entries { get; init; } = [];

    /// <summary>
    /// The write's sequence number, or 0 if there is nothing to persist. Pass it to <see cref="ConsensusModule.Persisted"/> once the
    /// snapshot, the hard state and the entries of this output are durable.
    /// </summary>
    public ulong PersistSequence { get; init; }

    /// <summary>
    /// Apply these entries to the state machine, in order, and then call <see cref="ConsensusModule.Applied"/>. They are
    /// committed, and durable on this member.
    /// </summary>
    public IReadOnlyList<LogEntry> Committed { get; init; } = [];

    /// <summary>Serve these reads as soon as their index is applied.</summary>
    public IReadOnlyList<ReleasedRead> ReleasedReads { get; init; } = [];

    /// <summary>Contexts of reads that failed because this member has lost leadership.</summary>
    public IReadOnlyList<ulong> DroppedReads { get; init; } = [];
}

/// <summary>A linearizable read that a quorum has confirmed (Raft thesis, §6.4).</summary>
/// <param name="Context">The argument of <see cref="ConsensusModule.RequestRead"/>.</param>
/// <param name="Index">The index that must be applied before the read is served.</param>
public readonly record struct ReleasedRead(ulong Context, LogIndex Index);
