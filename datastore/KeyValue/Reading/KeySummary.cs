// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;

namespace Raft.KeyValue.Reading;

/// <summary>
/// The totals of all key ranges at one revision. The keys are divided into <i>runs</i> of a few hundred. The totals of a range are the sum
/// of the runs inside it, plus a scan of the runs at its two ends, so their cost does not depend on the size of the range. Immutable.
/// </summary>
/// <remarks>
/// <para>
/// A summary is derived, local and held only in memory. Members divide the keys differently, but give the same answers. No division is
/// wrong, only slow: a store starts with a single run of unknown size, and <see cref="SummaryRefinement"/> splits it.
/// Neither a crash nor an older release can leave it out of date. Replicated commands never use it, so it cannot make members diverge.
/// </para>
/// <para>
/// A commit only prepends its changes to a list. They are added to the runs once the list is as long as the array of runs, so copying that
/// array costs a constant per change.
/// </para>
/// </remarks>
internal sealed class KeySummary
{
    private const int PendingMin = 256;

    /// <summary>The smallest possible key. As the end of a range, it selects all later keys.</summary>
    private static readonly ByteString Zero = ByteString.CopyFrom(0);

    private readonly ByteString[] _starts;

    /// <summary>For each run, the totals of all earlier runs. A further element has the totals of all runs.</summary>
    private readonly RangeTotals[] _before;

    private readonly Changes? _pending;

    /// <param name="runs">Sorted. The first one starts at the smallest possible key.</param>
    public KeySummary(long revision, List<KeyRun> runs, bool isComplete)
        : this(revision, new ByteString[runs.Count], new RangeTotals[runs.Count + 1], pending: null, isComplete)
    {
        for (var run = 0; run < runs.Count; run++)
            (_starts[run], _before[run + 1]) = (runs[run].Start, _before[run] + runs[run].Totals);
    }

    private KeySummary(long revision, ByteString[] starts, RangeTotals[] before, Changes? pending, bool isComplete) =>
        (Revision, _starts, _before, _pending, IsComplete) = (revision, starts, before, pending, isComplete);

    public long Revision { get; }

    public int RunCount => _starts.Length;

    /// <summary>Whether the totals of the last run are known. Those of the other runs always are.</summary>
    public bool IsComplete { get; }

    /// <summary>The totals of the whole store, or null if they are not known yet.</summary>
    public RangeTotals? Total => IsComplete ? Sum(0, _starts.Length) : null;

    /// <summary>Returns the summary of a store that has not been scanned. A store at the first revision is empty.</summary>
    public static KeySummary Unscanned(long revision) =>
        new(revision, [new KeyRun(Zero, default)], isComplete: revision == StoreState.Initial.Revision);

    /// <summary>Returns the summary after a commit.</summary>
    public KeySummary Apply(IReadOnlyList<StoreEvent> events, long revision)
    {
        if (events.Count == 0)
            return revision == Revision ? this : new(revision, _starts, _before, _pending, IsComplete);

        var changes = new List<(int Run, RangeTotals Growth)>(Math.Min(events.Count, PendingMin));
        for (var i = 0; i < events.Count; i++)
        {
            var change = events[i];
            var growth = RangeTotals.GrowthOf(change);

            // Most updates keep the size of their value, and a delete removes its keys in order.
            if (growth == default)
                continue;
            if (changes is [.., var last] && Contains(last.Run, change.Key))
                changes[^1] = (last.Run, last.Growth + growth);
            else
                changes.Add((FindRun(change.Key), growth));
        }

        var pending = changes.Count == 0 ? _pending : new Changes(changes, _pending, changes.Count + (_pending?.Count ?? 0));
        var next = new KeySummary(revision, _starts, _before, pending, IsComplete);
        return pending?.Count > Math.Max(PendingMin, _starts.Length)
            ? new(revision, _starts, next.FoldPending(), pending: null, IsComplete)
            : next;
    }

    /// <summary>Returns the totals of a range of several keys.</summary>
    /// <param name="reader">The store at <see cref="Revision"/>.</param>
    /// <param name="end">As in a range request.</param>
    public RangeTotals Measure(IStateReader reader, ByteString first, ByteString end)
    {
        var (head, tail) = FindEnds(first, end);
        return head >= tail
            ? RangeTotals.Scan(reader, new KeyRange(first, end))
            : RangeTotals.Scan(reader, new KeyRange(first, _starts[head + 1])) + Sum(head + 1, tail)
                + RangeTotals.Scan(reader, new KeyRange(_starts[tail], end));
    }

    /// <summary>Returns a lower bound for the number of keys in a range of several keys, without reading any of them.</summary>
    /// <param name="end">As in a range request.</param>
    public long CountLeastKeys(ByteString first, ByteString end)
    {
        var (head, tail) = FindEnds(first, end);
        return head + 1 < tail ? Sum(head + 1, tail).Keys : 0;
    }

    /// <summary>Replaces the contents of a list with the runs.</summary>
    public void CopyRunsTo(List<KeyRun> runs)
    {
        runs.Clear();
        for (var run = 0; run < _starts.Length; run++)
            runs.Add(new(_starts[run], _before[run + 1] - _before[run]));
        foreach (var (run, growth) in Pending())
            runs[run] = runs[run] with { Totals = runs[run].Totals + growth };
    }

    /// <summary>Returns <see cref="_before"/> with the pending changes.</summary>
    private RangeTotals[] FoldPending()
    {
        var folded = new RangeTotals[_before.Length];
        foreach (var (run, growth) in Pending())
            folded[run + 1] += growth;
        for (var run = 1; run < folded.Length; run++)
            folded[run] += folded[run - 1] + _before[run] - _before[run - 1];
        return folded;
    }

    private IEnumerable<(int Run, RangeTotals Growth)> Pending()
    {
        for (var changes = _pending; changes is not null; changes = changes.Earlier)
        {
            foreach (var item in changes.Items)
                yield return item;
        }
    }

    /// <param name="until">Exclusive.</param>
    private RangeTotals Sum(int from, int until)
    {
        var totals = _before[until] - _before[from];
        for (var changes = _pending; changes is not null; changes = changes.Earlier)
        {
            foreach (var (run, growth) in changes.Items)
                totals += run >= from && run < until ? growth : default;
        }

        return totals;
    }

    private bool Contains(int run, ReadOnlySpan<byte> key) =>
        key.SequenceCompareTo(_starts[run].Span) >= 0 && (run == _starts.Length - 1 || key.SequenceCompareTo(_starts[run + 1].Span) < 0);

    private (int Head, int Tail) FindEnds(ByteString first, ByteString end) =>
        (FindRun(first.Span), end == Zero ? _starts.Length - 1 : FindRun(end.Span));

    private int FindRun(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, _starts.Length - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            (low, high) = _starts[middle].Span.SequenceCompareTo(key) <= 0 ? (middle, high) : (low, middle - 1);
        }

        return low;
    }

    /// <summary>The changes of one commit. A class, because the generated methods of a record would recurse through the list.</summary>
    /// <param name="count">The number of items in the whole list.</param>
    private sealed class Changes(List<(int Run, RangeTotals Growth)> items, Changes? earlier, int count)
    {
        public List<(int Run, RangeTotals Growth)> Items => items;

        public Changes? Earlier => earlier;

        public int Count => count;
    }
}

/// <summary>The keys from <paramref name="Start"/> to the start of the next run.</summary>
internal readonly record struct KeyRun(ByteString Start, RangeTotals Totals);
