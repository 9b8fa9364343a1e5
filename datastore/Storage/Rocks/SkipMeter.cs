// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Rocks;

/// <summary>Counts the deleted entries that one iterator skips. It counts only on the thread that has created it.</summary>
/// <remarks>
/// If a file was written while an older snapshot was open, it contains a range deletion together with the keys that it hides. An iterator
/// steps over each of them, and RocksDB counts only the comparisons that this takes.
/// </remarks>
internal struct SkipMeter()
{
    /// <summary>A seek needs about 20 comparisons for each level and each unmerged file.</summary>
    private const int OrdinaryComparisonsMax = 1_000;

    private const int ComparisonsPerHiddenKey = 2;

    /// <summary>Generous, because a skipped deletion can have older versions beneath it.</summary>
    private const int ComparisonsPerOtherSkip = 32;

    private readonly SkippedCounts _before = PerformanceCounters.Skipped;
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private long _comparisons;
    private long _otherSkips;
    private (long Comparisons, long Entries) _estimate;

    /// <summary>The single deletions, and the keys that range deletions hide in write buffers.</summary>
    public readonly long Deleted => IsOwnThread ? PerformanceCounters.Skipped.GetDeletedSince(_before) : 0;

    /// <summary>An estimate of the keys that range deletions hide in their own files.</summary>
    public long HiddenInFiles { get; private set; }

    /// <summary>
    /// All skipped entries, except for the last few. Reading the counters after each move would take a twentieth of a scan's time, and no
    /// entry is skipped without a comparison.
    /// </summary>
    public readonly long Estimate => _estimate.Entries;

    private readonly bool IsOwnThread => _thread == Environment.CurrentManagedThreadId;

    public void BeginMove() => _comparisons = PerformanceCounters.Comparisons;

    /// <summary>Returns the move's part of <see cref="HiddenInFiles"/>.</summary>
    public long EndMove()
    {
        var comparisons = PerformanceCounters.Comparisons - _comparisons;
        _estimate.Comparisons += comparisons;
        if (_estimate.Comparisons <= OrdinaryComparisonsMax || !IsOwnThread)
        {
            return 0;
        }

        var hidden = comparisons > OrdinaryComparisonsMax ? CountHidden(comparisons) : 0;
        _estimate = (0, Deleted + HiddenInFiles);
        return hidden;
    }

    private long CountHidden(long comparisons)
    {
        var (now, earlierSkips) = (PerformanceCounters.Skipped, _otherSkips);
        _otherSkips = now.GetDeletedSince(_before) + now.Newer - _before.Newer;
        var hidden = Math.Max(0, comparisons - (ComparisonsPerOtherSkip * (_otherSkips - earlierSkips))) / ComparisonsPerHiddenKey;
        HiddenInFiles += hidden;
        return hidden;
    }
}
