// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Node.Ports;

/// <summary>The durable log of a member. Only the event loop calls it.</summary>
public interface IWriteAheadLog
{
    /// <summary>
    /// Starts a write and returns immediately. Writes become durable in call order, and pending writes share one sync (group commit).
    /// </summary>
    /// <param name="write">The data to write.</param>
    /// <param name="completed">
    /// Called once, from any thread, when the write is durable or has failed. After a failure, the log accepts no further writes.
    /// </param>
    void Append(LogWrite write, Action<LogWrite, Exception?> completed);

    /// <summary>
    /// Allows the log to delete all entries up to and including the given entry. Their effects must already be durable in the store.
    /// </summary>
    void CompactUpTo(EntryId last);
}

/// <summary>An atomic write to the log.</summary>
/// <param name="Sequence">The write's sequence number; see <see cref="Output.PersistSequence"/>.</param>
/// <param name="HardState">The new hard state, or null if it has not changed.</param>
/// <param name="Entries">
/// Consecutive entries to append. If the log already has an entry at the first index, they replace it and all later ones.
/// </param>
/// <param name="Snapshot">If not null, remove all entries first. The log then starts after this entry.</param>
public sealed record LogWrite(ulong Sequence, HardState? HardState, IReadOnlyList<LogEntry> Entries, EntryId? Snapshot);

/// <summary>The content of a log when it is opened.</summary>
/// <param name="HardState">The last hard state, or the default value if there is none.</param>
/// <param name="Base">The entry before the first one in the log.</param>
/// <param name="Entries">All entries, in index order and without gaps.</param>
public sealed record RecoveredLog(HardState HardState, EntryId Base, IReadOnlyList<LogEntry> Entries);
