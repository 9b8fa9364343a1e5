// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.KeyValue.Layout;

namespace Raft.Serving.Watching;

/// <summary>
/// Committed events that have not been dispatched yet. This class has its own lock, so that the writer does not wait for
/// <see cref="WatchHub"/>.
/// </summary>
internal sealed class PublishedEvents(WatchBudget budget, ConcurrentStore store)
{
    private readonly Lock _lock = new();
    private List<PublishedBatch> _batches = [];
    private long _bytes;
    private bool _isIncomplete;

    /// <summary>Adds the events of a commit. If there are no watchers, records only the revision.</summary>
    /// <returns>Whether the events have to be dispatched.</returns>
    public bool Add(IReadOnlyList<StoreEvent> events, long revision)
    {
        lock (_lock)
        {
            // ChannelWatchers.Create increments the watcher count before reading the current revision. If the count is 0, any watcher being
            // created will find this commit in the store, so the events can safely be dropped.
            var isWatched = events.Count > 0 && budget.Watchers > 0;
            var needsView = false;
            for (var i = 0; isWatched && i < events.Count; i++)
            {
                var previous = new StoredPair(events[i].Previous.Span);
                _bytes += events[i].Pair.Length + previous.CompleteLength;
                needsView |= previous.IsReference;
            }
            if (_bytes > budget.Limits.PublishedBytesMax)
                Discard();

            if (isWatched && !_isIncomplete)
                _batches.Add(new(events, revision, needsView ? store.OpenView() : null));
            else if (_batches.Count > 0 && _batches[^1].Events.Count == 0)
                _batches[^1] = new([], revision);
            else
                _batches.Add(new([], revision));
            return isWatched;
        }
    }

    /// <summary>Discards all events, because a snapshot has replaced the data. Watchers read the missing events from the history.</summary>
    public void Reset(long revision)
    {
        lock (_lock)
        {
            Discard();
            _batches.Add(new([], revision));
        }
    }

    /// <summary>Removes and returns all pending events.</summary>
    /// <param name="isIncomplete">Whether events were discarded since the last call.</param>
    public IReadOnlyList<PublishedBatch> TakeAll(out bool isIncomplete)
    {
        lock (_lock)
        {
            isIncomplete = _isIncomplete;
            if (_batches.Count == 0)
                return [];
            var taken = _batches;
            (_batches, _bytes, _isIncomplete) = ([], 0, false);
            return taken;
        }
    }

    private void Discard()
    {
        _batches.ForEach(static batch => batch.View?.Dispose());
        _batches.Clear();
        _bytes = 0;
        _isIncomplete = true;
    }
}

/// <summary>The events of one commit.</summary>
/// <param name="Events">The events in order. Empty if there were no watchers.</param>
/// <param name="Revision">The revision of the store after the commit.</param>
/// <param name="View">Keeps the large previous values readable until the dispatch, even if they are compacted first.</param>
internal readonly record struct PublishedBatch(IReadOnlyList<StoreEvent> Events, long Revision, StoreView? View = null);
