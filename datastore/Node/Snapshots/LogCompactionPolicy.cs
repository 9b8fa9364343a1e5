// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Node.Snapshots;

/// <summary>
/// Decides when the log is compacted, and up to which entry. The latest entries are kept for followers that were briefly
/// unreachable. More entries are kept for active followers that need them, up to a limit: a follower that has almost caught up
/// would otherwise need a whole snapshot, and possibly another one after that.
/// </summary>
internal sealed class LogCompactionPolicy(NodeOptions options)
{
    /// <summary>The applied batches that are still in the log, each with its last index, entry count and size.</summary>
    private readonly List<(LogIndex Last, int Entries, long Bytes)> _batches = [];

    private long _entriesSinceFlush;
    private long _bytesSinceFlush;

    /// <summary>Whether enough entries have been applied since the last flush to trigger a compaction.</summary>
    public bool IsDue => _entriesSinceFlush >= options.SnapshotEntries || _bytesSinceFlush >= options.SnapshotBytes;

    public void AddApplied(IReadOnlyList<LogEntry> entries)
    {
        if (entries.Count == 0)
            return;
        var bytes = entries.Sum(static entry => (long)entry.Data.Length);
        _batches.Add((entries[^1].Id.Index, entries.Count, bytes));
        _entriesSinceFlush += entries.Count;
        _bytesSinceFlush += bytes;
    }

    public void HandleFlushStarted() => (_entriesSinceFlush, _bytesSinceFlush) = (0, 0);

    /// <summary>Reports that the log no longer contains the entries up to an index.</summary>
    public void HandleCompacted(LogIndex upTo) => _batches.RemoveAll(batch => batch.Last <= upTo);

    /// <summary>Returns the index up to which the log should be compacted.</summary>
    /// <param name="flushed">The last entry whose effect is durable in the store.</param>
    /// <param name="lowestMatch">The lowest match index of the active followers, or null if there are none.</param>
    public LogIndex GetCompactionIndex(LogIndex flushed, LogIndex? lowestMatch)
    {
        var regular = GetIndexBefore(flushed, options.CatchUpEntries, options.SnapshotBytes / 2);
        var limit = GetIndexBefore(
            flushed, (long)options.SnapshotEntries * options.LagFactorMax, options.SnapshotBytes * options.LagFactorMax);
        return LogIndex.Max(limit, lowestMatch is { } match ? LogIndex.Min(regular, match) : regular);
    }

    /// <summary>Returns the compaction index that retains as many recent entries as the count and size limits allow.</summary>
    private LogIndex GetIndexBefore(LogIndex upTo, long entriesMax, long bytesMax)
    {
        var index = upTo;
        for (var i = _batches.Count - 1; i >= 0; i--)
        {
            var (last, entries, bytes) = _batches[i];
            if (last > upTo)
                continue;

            entriesMax -= entries;
            bytesMax -= bytes;
            if (bytesMax < 0)
                break;
            if (entriesMax <= 0)
                return new LogIndex(last.Value - (ulong)(entries + entriesMax));
            index = new LogIndex(last.Value - (ulong)entries);
        }

        return index;
    }
}
