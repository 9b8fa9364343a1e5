// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Node.Ports;

/// <summary>
/// The compacted entries that are still on disk. Their effects are durable in the store, so this member never needs them again. They are
/// kept for members that were away, and for the log archive. Thread-safe.
/// </summary>
public interface ISpareLog
{
    /// <summary>The index of the oldest entry on disk. <see cref="ReadAsync"/> returns the entries after it.</summary>
    LogIndex Oldest { get; }

    /// <summary>The files that contain only compacted entries, oldest first.</summary>
    IReadOnlyList<SpareSegment> Segments { get; }

    /// <summary>Reads entries up to an applied index, or as many as one segment has, and the ID of the entry before them.</summary>
    /// <returns>Null if the first entry has been dropped.</returns>
    /// <exception cref="IOException">The entries cannot be read. They count as dropped from then on.</exception>
    Task<(EntryId Previous, IReadOnlyList<LogEntry> Entries)?> ReadAsync(LogIndex from, LogIndex last);

    /// <summary>Deletes, in the background, those <see cref="Segments"/> that end before an index.</summary>
    void DropBefore(LogIndex index);
}

/// <param name="Last">The index of the last entry.</param>
/// <param name="CompactedUnixMs">When its last entry was compacted.</param>
public readonly record struct SpareSegment(LogIndex Last, long Bytes, long CompactedUnixMs);
