// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;

namespace Raft.Serving.Watching;

/// <summary>The watchers of one channel. The <see cref="WatchHub"/> lock protects this class.</summary>
/// <param name="store">Provides the current revision.</param>
/// <param name="synced">The synced watchers across all channels.</param>
/// <param name="unsynced">The unsynced watchers across all channels.</param>
/// <param name="queue">The thread-safe queue of unsent messages.</param>
/// <param name="wake">Called when the queue contains new messages.</param>
/// <param name="wakeWide">Called instead if they have only events of wide changes.</param>
internal sealed class ChannelWatchers(
    ConcurrentStore store, WatchBudget budget, SyncedWatchers synced, UnsyncedWatchers unsynced, SendQueue queue, Action wake,
    Action wakeWide)
{
    private const string EmptyRange = "mvcc: watcher range is empty";
    private const string DuplicateId = "mvcc: duplicate watch ID provided on the WatchStream";
    private const string TooManyWatchers = "etcdserver: too many requests";

    private readonly Dictionary<long, Watcher> _watchers = new(IdComparer.Instance);

    /// <summary>Unsynced watchers that are paused until the client has received more of the queued events.</summary>
    private readonly HashSet<Watcher> _paused = [];

    private long _nextId;
    private int _unsyncedCount;
    private bool _isProgressRequested;
    private bool _isPeriodicProgressDue;
    private volatile bool _hasWatchers;

    /// <summary>
    /// The highest revision that the client may have seen. Headers and the history come from the store, which can be ahead of the
    /// dispatched events. A progress notification must wait for these, or the client would resume from an earlier revision.
    /// </summary>
    private long _reported;

    /// <summary>Events for synced watchers.</summary>
    public StagedEvents NewEvents { get; } = new(queue, budget);

    /// <summary>Historical events for unsynced watchers. Owned by <see cref="HistoryReader"/> while it reads.</summary>
    public StagedEvents HistoricalEvents { get; } = new(queue, budget);

    public bool IsClosed { get; private set; }

    /// <summary>Needs no lock. It becomes false only after the last watcher's cancellation has been queued.</summary>
    public bool HasWatchers => _hasWatchers;

    /// <summary>Notifies the watch session of new messages.</summary>
    public void Wake() => wake();

    /// <summary>Creates a watcher. If the request is rejected, queues a message with the reason, as etcd does.</summary>
    public WatcherLimit Create(WatchCreateRequest request)
    {
        // Increment the watcher count before reading the current revision. The writer publishes events only if there are watchers, so the
        // opposite order could lose events.
        var range = WatchedRange.Create(request.Key, request.RangeEnd);
        var exceeded = budget.AddWatcher(range, _watchers.Count);
        var revision = ReadRevision();
        var error = range.IsEmpty ? EmptyRange
            : request.WatchId != 0 && _watchers.ContainsKey(request.WatchId) ? DuplicateId
            : exceeded != WatcherLimit.None ? TooManyWatchers
            : null;
        if (error is null)
        {
            Add(request, range, revision);
            return WatcherLimit.None;
        }

        Reject(error, revision);
        if (exceeded == WatcherLimit.None)
            budget.RemoveWatcher(range);
        return error == TooManyWatchers ? exceeded : WatcherLimit.None;
    }

    /// <summary>Queues a message reporting that a watcher could not be created.</summary>
    public void Reject(string reason) => Reject(reason, ReadRevision());

    /// <summary>Cancels a watcher. As in etcd, unknown IDs are ignored.</summary>
    public void Cancel(long watchId, string reason = "")
    {
        if (!_watchers.Remove(watchId, out var watcher))
            return;
        Release(watcher);
        queue.Enqueue(new() { WatchId = watchId, IsCanceled = true, CancelReason = reason, Revision = ReadRevision() }, watcher);
        _hasWatchers = _watchers.Count > 0;
        wake();
        TrySendProgress();
    }

    public void CancelWhere(Func<WatchedRange, bool> isSelected, string reason)
    {
        foreach (var watcher in _watchers.Values.Where(watcher => isSelected(watcher.Range)).ToList())
            Cancel(watcher.Id, reason);
    }

    /// <summary>Cancels a watcher whose next revision has already been compacted.</summary>
    public void CancelCompacted(Watcher watcher, long compacted)
    {
        if (!_watchers.Remove(watcher.Id))
            return;
        Release(watcher);
        queue.Enqueue(new() { WatchId = watcher.Id, IsCanceled = true, CompactRevision = compacted }, watcher);
        _hasWatchers = _watchers.Count > 0;
        if (_hasWatchers)
            TrySendProgress();
        wake();
    }

    /// <summary>Requests a progress notification to be sent as soon as all watchers are synced.</summary>
    public void RequestProgress()
    {
        _isProgressRequested = _watchers.Count > 0;
        TrySendProgress();
    }

    /// <summary>Sends periodic progress notifications to the watchers that requested them and have not received events recently.</summary>
    public void SendProgress()
    {
        _isPeriodicProgressDue = true;
        TrySendProgress();
    }

    /// <summary>Records that the client has received the history up to a revision.</summary>
    public void RecordReported(long revision) => _reported = Math.Max(_reported, revision);

    /// <summary>Sends the notifications that are due, unless they must wait for a dispatch or for unsynced watchers.</summary>
    public void TrySendProgress()
    {
        var isRequestDue = _isProgressRequested && _unsyncedCount == 0;
        if (!isRequestDue && !_isPeriodicProgressDue)
            return;
        if (synced.Revision < _reported)
        {
            synced.RetryProgressAfterDispatch(this);
            return;
        }

        if (_isPeriodicProgressDue)
            SendPeriodicProgress();
        if (isRequestDue)
            SendRequestedProgress();
        wake();
    }

    /// <summary>Makes staged events available to the client.</summary>
    /// <param name="areWide">Whether all of them are wide changes.</param>
    public void Flush(StagedEvents events, bool areWide = false)
    {
        events.Flush();
        (areWide ? wakeWide : wake)();
    }

    /// <summary>
    /// Marks all watchers as unsynced after the hub has discarded events, so that they catch up from the history, starting at the given
    /// revision.
    /// </summary>
    public void Unsync(long from)
    {
        foreach (var watcher in _watchers.Values)
        {
            if (!watcher.IsSynced)
                continue;
            watcher.Next = Math.Max(watcher.Next, from);
            synced.Remove(watcher);
            OnUnsynced(watcher);
        }
    }

    /// <summary>
    /// Sends the watchers that wait for a skipped revision to the history, which cancels them. Their clients know revisions of another
    /// cluster. A watcher that waits for the first of them has missed nothing.
    /// </summary>
    public void UnsyncSkipped(long first, long last)
    {
        foreach (var watcher in _watchers.Values.Where(watcher => watcher.IsSynced && watcher.Next > first && watcher.Next <= last))
        {
            synced.Remove(watcher);
            OnUnsynced(watcher);
        }
    }

    /// <summary>Called when a watcher has become unsynced.</summary>
    public void OnUnsynced(Watcher watcher)
    {
        CountUnsynced(1);
        CatchUp(watcher);
    }

    /// <summary>Called when an unsynced watcher has caught up.</summary>
    public void OnSynced()
    {
        CountUnsynced(-1);
        TrySendProgress();
    }

    /// <summary>
    /// Schedules an unsynced watcher to read the history. If the send queue is too full, the watcher is paused until the queue drains.
    /// </summary>
    public void CatchUp(Watcher watcher)
    {
        if (watcher.IsCanceled)
            return;
        if (queue.PauseUntilDrained(NewEvents.Bytes))
            _paused.Add(watcher);
        else
            unsynced.Add(watcher);
    }

    /// <summary>Resumes the paused watchers after the queue has been drained.</summary>
    public void Resume()
    {
        foreach (var watcher in _paused)
            unsynced.Add(watcher);
        _paused.Clear();
    }

    public void Fail(Exception error)
    {
        queue.Fail(error);
        wake();
    }

    /// <summary>Cancels all watchers without notifying the client.</summary>
    public void Close()
    {
        IsClosed = true;
        foreach (var watcher in _watchers.Values)
            Release(watcher);
        _watchers.Clear();
        _hasWatchers = false;
        queue.Clear();
    }

    private void Add(WatchCreateRequest request, WatchedRange range, long current)
    {
        var id = request.WatchId;
        if (id == 0)
        {
            while (_watchers.ContainsKey(_nextId))
                _nextId++;
            id = _nextId++;
        }

        var watcher = new Watcher(id, range, request, this)
        {
            Next = request.StartRevision == 0 ? current + 1 : request.StartRevision,
        };
        _watchers.Add(id, watcher);
        _hasWatchers = true;
        queue.Enqueue(new() { WatchId = id, IsCreated = true, Revision = current }, watcher);
        if (watcher.Next <= current || !synced.TryAdd(watcher, current))
            OnUnsynced(watcher);
    }

    private void Reject(string reason, long current)
    {
        var message = new WatchMessage
        {
            WatchId = WatchMessage.NoWatch,
            IsCreated = true,
            IsCanceled = true,
            CancelReason = reason,
            Revision = current,
        };
        queue.Enqueue(message, watcher: null);
    }

    private void Release(Watcher watcher)
    {
        if (!watcher.IsSynced)
            CountUnsynced(-1);
        _paused.Remove(watcher);
        synced.Remove(watcher);
        unsynced.Remove(watcher);
        watcher.IsCanceled = true;
        budget.RemoveWatcher(watcher.Range);
    }

    private void CountUnsynced(int change)
    {
        _unsyncedCount += change;
        budget.AddUnsyncedWatchers(change);
    }

    private void SendPeriodicProgress()
    {
        _isPeriodicProgressDue = false;
        foreach (var watcher in _watchers.Values)
        {
            if (!watcher.NotifiesProgress || !watcher.IsSynced || !watcher.AcceptsProgress(synced.Revision))
                continue;
            if (!watcher.HasRecentEvents)
                queue.Enqueue(new() { WatchId = watcher.Id, Revision = synced.Revision }, watcher);
            watcher.HasRecentEvents = false;
        }
    }

    private void SendRequestedProgress()
    {
        _isProgressRequested = false;

        // The notification applies to all watchers. As in etcd, the request is dropped if one of them starts in the future.
        if (_watchers.Values.All(watcher => watcher.AcceptsProgress(synced.Revision)))
            queue.EnqueueForAll(new() { WatchId = WatchMessage.NoWatch, Revision = synced.Revision }, _watchers.Values);
    }

    /// <summary>Returns the store's revision for the header of a message.</summary>
    private long ReadRevision()
    {
        using var view = store.OpenView();
        RecordReported(view.Revision);
        return view.Revision;
    }
}
