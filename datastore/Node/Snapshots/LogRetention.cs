// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;

namespace Raft.Node.Snapshots;

/// <summary>Finds the part of the spare log that is within the sizes of a <see cref="SpaceReport"/>, and young enough.</summary>
internal static class LogRetention
{
    /// <summary>The longest time for which a member that is catching up holds entries, because they contain deleted values.</summary>
    private const long HoldMsMax = 6 * 3_600_000;

    /// <summary>Returns the index of the oldest entry to keep.</summary>
    /// <param name="compacted">The last entry that has been compacted from memory.</param>
    /// <param name="needed">The lowest index from which a member is catching up, if any.</param>
    public static LogIndex FindOldest(
        NodeOptions options, IReadOnlyList<SpareSegment> segments, SpaceReport space, LogIndex compacted, LogIndex? needed, long unixMs)
    {
        var useful = options.LogRetentionMs == 0 ? compacted : FindOldest(segments, space.SpareLogBytes, options.LogRetentionMs, unixMs);
        var limit = FindOldest(segments, space.HeldLogBytes, Math.Max(options.LogRetentionMs, HoldMsMax), unixMs);
        return needed is { } index && index >= limit ? LogIndex.Min(useful, index) : useful;
    }

    private static LogIndex FindOldest(IReadOnlyList<SpareSegment> segments, long bytesMax, long ageMsMax, long unixMs)
    {
        for (var i = segments.Count - 1; i >= 0; i--)
        {
            // A time in the future comes from a wrong clock, and must not keep a segment forever.
            bytesMax -= segments[i].Bytes;
            if (bytesMax < 0 || Math.Abs(unixMs - segments[i].CompactedUnixMs) > ageMsMax)
                return segments[i].Last.Next;
        }

        return LogIndex.Zero;
    }
}
