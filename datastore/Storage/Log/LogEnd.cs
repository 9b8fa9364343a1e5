// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Storage.Disk;

namespace Raft.Storage.Log;

/// <summary>The end of a recovered log, where writing resumes.</summary>
/// <param name="Segments">The segments, oldest first.</param>
/// <param name="File">The file of the last segment, or null for a new log.</param>
/// <param name="Position">Position of the next frame in the last segment.</param>
/// <param name="Salt">Salt of the next frame.</param>
/// <param name="Chain">The number and checksum of the last frame.</param>
/// <param name="Tail">The hard state and index range of the log.</param>
internal sealed record LogEnd(List<LogSegment> Segments, SegmentFile? File, long Position, uint Salt, FrameChain Chain, LogTail Tail)
{
    /// <summary>The end of a log without segments.</summary>
    public static LogEnd None => new([], null, 0, 0, default, default);
}

/// <summary>The part of the durable log state that new writes depend on.</summary>
/// <param name="HardState">The latest hard state.</param>
/// <param name="Base">The last compacted entry, which immediately precedes the first entry in the log.</param>
/// <param name="Last">Index of the last entry.</param>
internal readonly record struct LogTail(HardState HardState, EntryId Base, LogIndex Last)
{
    public LogTail CompactedUpTo(EntryId last) => this with { Base = last, Last = Last < last.Index ? last.Index : Last };
}

/// <summary>An open segment file and its current name.</summary>
internal sealed record SegmentFile(IDiskFile File, string Name);
