// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Raft.KeyValue;
using Raft.Protocol.Etcd;

namespace Raft.Serving.Watching;

/// <summary>
/// Sends the events of a store to its watchers (etcd: Watch). The writer publishes events without waiting for watchers. A synced watcher
/// receives them from <see cref="Dispatch"/>; an unsynced watcher, which starts at an earlier revision or is a slow consumer, reads them
/// from the history in <see cref="CatchUp"/>. Reading from the history instead of buffering events bounds the memory used per client.
/// Thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// The hub has no threads: the server calls <see cref="Dispatch"/> and <see cref="CatchUp"/> on two dedicated threads, and the simulator
/// calls them step by step.
/// </para>
/// <para>
/// The private lock protects all watchers of all channels. Only this class acquires it; the classes that it protects have no locks of their
/// own. The history is read outside the lock. Dispatching to many watchers can still hold the lock for a long time, so the server lets
/// only one thread-pool thread at a time call the methods that need it.
/// </para>
/// </remarks>
/// <example>
/// <c>tests/Unit/Datastore/Serving/Watching/ExampleTests.cs</c> compiles and runs this example.
/// <code>
/// var hub = new WatchHub(store, new WatchLimits());
/// using var channel = hub.OpenChannel(wake: static () => { });
/// channel.Create(new WatchCreateRequest { Key = key });
///
/// store.Commit(transaction);
/// hub.Publish(transaction.Events, store.Revision);
/// hub.Dispatch();
///
/// while (channel.TryTake(out var message))
///     Send(message);
/// </code>
/// </example>
public sealed class WatchHub
{
    private readonly Lock _lock = new();
    private readonly ConcurrentStore _store;
    private readonly WatchBudget _budget;
    private readonly PublishedEvents _published;
    private readonly SyncedWatchers _synced;
    private readonly UnsyncedWatchers _unsynced;

    /// <summary>The open channels that have created a watcher.</summary>
    private readonly HashSet<ChannelWatchers> _channels = [];

    /// <summary>Channels whose paused watchers can continue to read the history.</summary>
    private readonly ConcurrentQueue<ChannelWatchers> _drained = new();

    /// <summary>Reads the history for unsynced watchers. Used only by <see cref="CatchUp"/>, outside the lock.</summary>
    private readonly HistoryReader _reader;

    private int _channelCount;

    public WatchHub(ConcurrentStore store, WatchLimits limits)
    {
        _store = store;
        _budget = new WatchBudget(limits);
        _published = new PublishedEvents(_budget, store);
        _synced = new SyncedWatchers(limits, store.Revision, HandleSkipped);
        _unsynced = new UnsyncedWatchers(limits, _synced, () => WakeCatchUp());
        _reader = new HistoryReader(limits);
    }

    /// <summary>Called from any thread when <see cref="Dispatch"/> has work to do.</summary>
    public Action WakeDispatch { get; set; } = static () => { };

    /// <summary>Called from any thread when <see cref="CatchUp"/> has work to do.</summary>
    public Action WakeCatchUp { get; set; } = static () => { };

    public int WatcherCount => _budget.Watchers;

    /// <summary>The total size of all watched keys and range ends, in bytes.</summary>
    public long WatchedBytes => _budget.WatchedBytes;

    public int UnsyncedWatcherCount => _budget.UnsyncedWatchers;

    public int ChannelCount => Volatile.Read(ref _channelCount);

    /// <summary>The number of events sent to synced watchers since startup.</summary>
    public long EventsSent => _synced.EventsSent;

    /// <summary>The number of events that wait to be sent.</summary>
    public long PendingEvents => _budget.QueuedEvents;

    /// <summary>
    /// The total size of unsent events across all channels, in bytes. An event that is queued on several channels is counted once per
    /// channel.
    /// </summary>
    public long QueuedBytes => _budget.QueuedBytes;

    /// <summary>Opens a channel for a client. Dispose of it when the client disconnects.</summary>
    /// <param name="wake">Called from any thread when there are new messages.</param>
    /// <param name="wakeWide">Called instead if all of them are wide changes (<see cref="WatchLimits.NarrowWatchersMax"/>).</param>
    public WatchChannel OpenChannel(Action wake, Action? wakeWide = null)
    {
        var queue = new SendQueue(_budget);
        var watchers = new ChannelWatchers(_store, _budget, _synced, _unsynced, queue, wake, wakeWide ?? wake);
        Interlocked.Increment(ref _channelCount);
        return new WatchChannel(this, watchers, queue);
    }

    /// <summary>
    /// Publishes the events of a commit. Only the writer calls this method. Publishing is cheap if there are no watchers.
    /// </summary>
    /// <param name="events">All events of the commit, in order.</param>
    /// <param name="revision">The revision of the store after the commit.</param>
    public void Publish(IReadOnlyList<StoreEvent> events, long revision)
    {
        if (_published.Add(events, revision) || WatcherCount > 0)
            WakeDispatch();
    }

    /// <summary>Notifies the hub that a snapshot has replaced the data. Watchers read the missing events from the history.</summary>
    public void HandleReload()
    {
        _published.Reset(_store.Revision);
        WakeDispatch();
    }

    /// <summary>Sends published events to the synced watchers.</summary>
    public void Dispatch()
    {
        lock (_lock)
        {
            // Take the events inside the lock, so that a concurrent call cannot dispatch later events first.
            var batches = _published.TakeAll(out var isIncomplete);
            if (isIncomplete)
            {
                foreach (var channel in _channels)
                    channel.Unsync(_synced.Revision + 1);
            }

            _synced.Dispatch(batches);
        }
    }

    /// <summary>Reads a limited part of the history for unsynced watchers. Only one thread at a time can call this method.</summary>
    /// <returns>Whether any watcher was ready to catch up. If so, call this method again.</returns>
    public bool CatchUp()
    {
        UnsyncedGroup? group;
        long until;
        lock (_lock)
        {
            while (_drained.TryDequeue(out var channel))
                channel.Resume();
            group = _unsynced.BeginStep(out until);
        }

        if (group is null)
            return false;
        try
        {
            using var view = _store.OpenView();
            if (view.CompactedRevision > 0 && group.Next < view.CompactedRevision)
            {
                lock (_lock)
                    _unsynced.CancelCompacted(view.CompactedRevision);
            }

            long last;
            while (!_reader.TryRead(group, view, until, _budget.ChannelBytesMax, out last))
            {
                lock (_lock)
                    _unsynced.ShrinkGroup(last + 1);
            }

            lock (_lock)
                _unsynced.EndStep(_reader, last, isCurrent: last >= view.Revision);
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            lock (_lock)
                _unsynced.FailStep(error);
        }

        return true;
    }

    internal WatcherLimit Create(ChannelWatchers channel, WatchCreateRequest request)
    {
        WatcherLimit exceeded;
        lock (_lock)
        {
            if (channel.IsClosed)
                return WatcherLimit.None;
            _channels.Add(channel);
            exceeded = channel.Create(request);
        }

        WakeDispatch();
        channel.Wake();
        return exceeded;
    }

    internal void Reject(ChannelWatchers channel, string reason)
    {
        lock (_lock)
            channel.Reject(reason);
        channel.Wake();
    }

    internal void Cancel(ChannelWatchers channel, long watchId)
    {
        lock (_lock)
            channel.Cancel(watchId);
    }

    internal void CancelWhere(ChannelWatchers channel, Func<WatchedRange, bool> isSelected, string reason)
    {
        lock (_lock)
            channel.CancelWhere(isSelected, reason);
    }

    internal void RequestProgress(ChannelWatchers channel)
    {
        // Dispatch pending events first, because the notification reports the last dispatched revision, which should be up to date.
        Dispatch();
        lock (_lock)
            channel.RequestProgress();
    }

    internal void SendProgress(ChannelWatchers channel)
    {
        Dispatch();
        lock (_lock)
            channel.SendProgress();
    }

    /// <summary>
    /// Resumes the paused watchers of a channel. Does not acquire the lock, so that the thread that sends messages is never blocked.
    /// </summary>
    internal void Resume(ChannelWatchers channel)
    {
        _drained.Enqueue(channel);
        WakeCatchUp();
    }

    internal void Close(ChannelWatchers channel)
    {
        lock (_lock)
        {
            if (channel.IsClosed)
                return;
            channel.Close();
            _channels.Remove(channel);
            Interlocked.Decrement(ref _channelCount);
        }
    }

    private void HandleSkipped(long first, long last)
    {
        foreach (var channel in _channels)
            channel.UnsyncSkipped(first, last);
    }
}
