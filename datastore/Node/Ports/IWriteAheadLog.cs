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
    /// Called once, from any thread, when the write is durable or has failed. After a failure, the log rejects all further writes.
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
/// Consecutive entries to append. They replace any existing entries at or after the index of the first new entry.
/// </param>
/// <param name="Snapshot">
/// The last entry of an installed snapshot, or null. If set, the log is first cleared and restarts after this entry.
/// </param>
public sealed record LogWrite(ulong Sequence, HardState? HardState, IReadOnlyList<LogEntry> Entries, EntryId? Snapshot);

/// <summary>The log contents recovered at startup.</summary>
/// <param name="HardState">The last hard state, or the default value if there is none.</param>
/// <param name="Base">The entry that immediately precedes the first entry in the log.</param>
/// <param name="Entries">All entries, in index order and without gaps.</param>
public sealed record RecoveredLog(HardState HardState, EntryId Base, IReadOnlyList<LogEntry> Entries);
