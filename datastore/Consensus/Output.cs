// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>
/// Work for the caller, returned by <see cref="ConsensusModule.TakeOutput"/> (<c>Ready</c> in etcd raft). Process the properties in
/// declaration order.
/// </summary>
public sealed record Output
{
    /// <summary>
    /// The messages to send. They can be sent before this output is persisted, because the consensus core holds back any message that
    /// depends on the write.
    /// </summary>
    public IReadOnlyList<Message> Messages { get; init; } = [];

    /// <summary>
    /// The members that need entries which only the spare log has. Read those entries, and pass them to
    /// <see cref="ConsensusModule.EntriesLoaded"/>.
    /// </summary>
    public IReadOnlyList<EntryLoad> Loads { get; init; } = [];

    /// <summary>The snapshot that must replace the log and the state machine, or null. Its data has already been received.</summary>
    public SnapshotMetadata? InstallSnapshot { get; init; }

    /// <summary>The hard state to persist, or null.</summary>
    public HardState? HardState { get; init; }

    /// <summary>
    /// The entries to append to the durable log. They replace any existing entries at or after the index of the first new entry.
    /// </summary>
    public IReadOnlyList<LogEntry> Entries { get; init; } = [];

    /// <summary>
    /// The write's sequence number, or 0 if there is nothing to persist. Pass it to <see cref="ConsensusModule.Persisted"/> once the
    /// snapshot, the hard state and the entries of this output are durable.
    /// </summary>
    public ulong PersistSequence { get; init; }

    /// <summary>
    /// The entries to apply to the state machine, in order, before calling <see cref="ConsensusModule.Applied"/>. They are both committed
    /// and durable on this member.
    /// </summary>
    public IReadOnlyList<LogEntry> Committed { get; init; } = [];

    /// <summary>The confirmed reads. Serve each one as soon as its read index has been applied.</summary>
    public IReadOnlyList<ReleasedRead> ReleasedReads { get; init; } = [];

    /// <summary>Contexts of reads that failed because this member has lost leadership.</summary>
    public IReadOnlyList<ulong> DroppedReads { get; init; } = [];
}

/// <summary>A linearizable read that a quorum has confirmed (Raft thesis, §6.4).</summary>
/// <param name="Context">The context that was passed to <see cref="ConsensusModule.RequestRead"/>.</param>
/// <param name="Index">The index that must be applied before the read is served.</param>
public readonly record struct ReleasedRead(ulong Context, LogIndex Index);

/// <summary>A request to read entries from the spare log. They are committed, so they never change.</summary>
/// <param name="From">The first index that the member needs.</param>
public readonly record struct EntryLoad(MemberId Member, LogIndex From);
