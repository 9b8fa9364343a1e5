// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Storage.Log;

/// <summary>Tracks the state that determines when a log segment can be deleted.</summary>
internal sealed class LogSegment(ulong number)
{
    public ulong Number { get; } = number;

    /// <summary>Highest index of an entry in this segment that no later write has replaced, or 0.</summary>
    public LogIndex Last { get; set; }

    /// <summary>Whether the segment has frames after its header.</summary>
    public bool HasFrames { get; set; }

    /// <summary>Records that the entry at this index and all later entries have been replaced.</summary>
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
