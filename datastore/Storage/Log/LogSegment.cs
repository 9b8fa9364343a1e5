// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Storage.Log;

/// <summary>Tracks which entries a log segment contains, and thus when it can be deleted.</summary>
internal sealed class LogSegment(ulong number)
{
    public ulong Number { get; } = number;

    /// <summary>The file name, which changes when the segment becomes spare.</summary>
    public string Name { get; set; } = LogFormat.SegmentName(number);

    /// <summary>Index of the first entry in this segment. Valid unless <see cref="IsEmpty"/>.</summary>
    public LogIndex First { get; set; } = new(1);

    /// <summary>Index of the last entry in this segment that has not been overwritten, or 0 if there is none.</summary>
    public LogIndex Last { get; set; }

    public bool IsEmpty => Last < First;

    /// <summary>The number of bytes at the start of the file that contain the entries. Later ones may be changing.</summary>
    public long Bytes { get; set; }

    /// <summary>The length that the file has at least, including the zeros after its frames.</summary>
    public long FileBytes { get; set; }

    /// <summary>Whether the segment has frames after its header.</summary>
    public bool HasFrames { get; set; }

    /// <summary>The last entry that a reader has found. It precedes the first entry of the next segment.</summary>
    public EntryId LastRead { get; set; }

    /// <summary>Records that the entry at this index and all later entries have been overwritten.</summary>
    public static void Truncate(List<LogSegment> segments, LogIndex index)
    {
        foreach (var segment in segments)
        {
            if (segment.Last >= index)
            {
                segment.Last = index.Previous;
            }
        }
    }

    /// <summary>Records that consecutive entries have been written to the last segment.</summary>
    public static void Append(List<LogSegment> segments, LogIndex first, LogIndex last)
    {
        Truncate(segments, first);
        var segment = segments[^1];
        (segment.First, segment.Last) = (segment.IsEmpty ? first : segment.First, last);
    }
}
