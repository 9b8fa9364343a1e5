// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Storage.Log;

/// <summary>Tracks the state that determines when a log segment can be deleted.</summary>
internal sealed class LogSegment(ulong number)
{
    public ulong Number { get; } = number;

    /// <summary>Index of the last entry in this segment that has not been overwritten, or 0 if there is none.</summary>
    public LogIndex Last { get; set; }

    /// <summary>Whether the segment has frames after its header.</summary>
    public bool HasFrames { get; set; }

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
}
