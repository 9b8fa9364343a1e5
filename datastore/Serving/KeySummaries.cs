// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;

namespace Raft.Serving;

/// <summary>Keeps the <see cref="KeySummary"/> of a store current, and refines it without delaying the writer. Thread-safe.</summary>
public sealed class KeySummaries
{
    private const int RunsPerChange = 16;

    private readonly StoreSizes _sizes;
    private readonly Func<StoreView> _openView;
    private readonly Action _refined;
    private readonly SummaryRefinement _refinement = new();

    /// <summary>A commit is announced before it is written, so a view has the revision of one of these two.</summary>
    private volatile Tuple<KeySummary, KeySummary> _latestAndPrevious;

    /// <summary>The commits since the running refinement has opened its view, or null if none is running.</summary>
    private List<(IReadOnlyList<StoreEvent> Events, long Revision)>? _missed;

    /// <summary>The number of changes since the start of the last refinement that found nothing to do.</summary>
    private long _changes;

    /// <param name="refined">Called when new views would get a better summary.</param>
    internal KeySummaries(long revision, StoreSizes sizes, Func<StoreView> openView, Action refined)
    {
        var summary = KeySummary.Unscanned(revision);
        (_latestAndPrevious, _sizes, _openView, _refined) = (new(summary, summary), sizes, openView, refined);
    }

    /// <summary>The totals of all keys, or null until <see cref="Refine"/> has scanned them once.</summary>
    public RangeTotals? Total => Latest.Total;

    /// <summary>Whether <see cref="Refine"/> is worth its cost. It examines every run, so a large store waits for more changes.</summary>
    public bool NeedsRefinement =>
        !Latest.IsComplete || Volatile.Read(ref _changes) >= Math.Max(_sizes.RunKeys, Latest.RunCount / RunsPerChange);

    /// <summary>Held from the announcement of a commit until it is written, so that a refinement knows which commits it sees.</summary>
    internal Lock Gate { get; } = new();

    private KeySummary Latest => _latestAndPrevious.Item1;

    /// <summary>Performs one short step. Only one thread at a time may call this.</summary>
    /// <param name="onProgress">Called periodically. It can throw to cancel the step.</param>
    /// <returns>Whether another step may have work to do.</returns>
    public bool Refine(Action onProgress)
    {
        StoreView view;
        KeySummary summary;
        long changes;
        lock (Gate)
            (view, summary, changes, _missed) = (_openView(), Latest, _changes, []);

        KeySummary? better = null;
        try
        {
            // The revisions differ if a snapshot has replaced the data. The store is then about to replace this object.
            if (view.Revision == summary.Revision)
                better = _refinement.Step(summary, new MeteredReader(view.Reader, new WorkObserver(onProgress)), _sizes.RefinementKeys);
            if (better is null)
                Interlocked.Add(ref _changes, -changes);
        }
        finally
        {
            view.Dispose();
            Finish(better);
        }

        return better is not null;
    }

    /// <summary>Returns null if two further commits have passed, or while a snapshot is being installed.</summary>
    internal KeySummary? Find(long revision)
    {
        var (latest, previous) = _latestAndPrevious;
        return latest.Revision == revision ? latest : previous.Revision == revision ? previous : null;
    }

    /// <summary>Announces a commit. The caller holds <see cref="Gate"/>.</summary>
    internal void Announce(IReadOnlyList<StoreEvent> events, long revision)
    {
        if (revision == Latest.Revision)
            return;
        _latestAndPrevious = new(Latest.Apply(events, revision), Latest);
        _missed?.Add((events, revision));
        Interlocked.Add(ref _changes, events.Count);
    }

    private void Finish(KeySummary? better)
    {
        lock (Gate)
        {
            (var missed, _missed) = (_missed!, null);
            if (better is null)
                return;
            better = missed.Aggregate(better, (summary, commit) => summary.Apply(commit.Events, commit.Revision));
            _latestAndPrevious = new(better, _latestAndPrevious.Item2);
        }

        _refined();
    }
}
