// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Raft.KeyValue;
using Raft.Protocol.Etcd;

namespace Raft.Serving.Watching;

/// <summary>Watchers that receive events as they are committed. The <see cref="WatchHub"/> lock protects this class.</summary>
/// <param name="revision">The current revision of the store.</param>
/// <param name="onSkipped">Receives the first and the last of some revisions that have no events, as after a raise.</param>
internal sealed class SyncedWatchers(WatchLimits limits, long revision, Action<long, long> onSkipped)
{
    private readonly WatchIndex _index = new();

    /// <summary>The channels that a narrow change has reached since the last flush.</summary>
    private readonly HashSet<ChannelWatchers> _receivers = [];

    /// <summary>The channels that a wide change has reached since the last flush.</summary>
    private readonly HashSet<ChannelWatchers> _wideReceivers = [];

    private readonly HashSet<ChannelWatchers> _awaitingProgress = [];

    /// <summary>The matching events of the current revision, each with the index range of its watchers in <see cref="_found"/>.</summary>
    private readonly List<(EncodedEvent Event, Range Watchers)> _matches = [];

    private readonly List<Watcher> _found = [];

    /// <summary>The number of events that have been staged since the last flush.</summary>
    private int _staged;

    /// <summary>The revision up to which events have been dispatched.</summary>
    public long Revision { get; private set; } = revision;

    /// <summary>The number of events that have been dispatched to watchers since startup.</summary>
    public long EventsSent { get; private set; }

    /// <summary>Adds a watcher that has received all events up to a revision.</summary>
    /// <returns>False if the watcher has missed events that have already been dispatched to the synced watchers.</returns>
    public bool TryAdd(Watcher watcher, long received)
    {
        if (Revision > received && Revision >= watcher.Next)
            return false;
        watcher.IsSynced = true;
        _index.Add(watcher);
        return true;
    }

    public void Remove(Watcher watcher)
    {
        if (!watcher.IsSynced)
            return;
        watcher.IsSynced = false;
        _index.Remove(watcher);
    }

    public void RetryProgressAfterDispatch(ChannelWatchers channel) => _awaitingProgress.Add(channel);

    /// <summary>Queues each event for all matching watchers.</summary>
    public void Dispatch(IReadOnlyList<PublishedBatch> batches)
    {
        foreach (var (events, revision, view) in batches)
        {
            for (var i = 0; i < events.Count; i++)
            {
                SkipTo(events[i].Revision - 1);
                Revision = Math.Max(Revision, events[i].Revision);
                Match(events[i], view);
                if (i + 1 == events.Count || events[i + 1].Revision != events[i].Revision)
                    StageRevision();
            }

            view?.Dispose();
            SkipTo(revision);
        }

        Flush();
        if (_awaitingProgress.Count == 0)
            return;
        var channels = _awaitingProgress.Where(static channel => !channel.IsClosed).ToList();
        _awaitingProgress.Clear();
        channels.ForEach(static channel => channel.TrySendProgress());
    }

    private void SkipTo(long last)
    {
        if (last <= Revision)
            return;
        onSkipped(Revision + 1, last);
        Revision = last;
    }

    private void Match(StoreEvent change, StoreView? view)
    {
        var first = _found.Count;
        _index.Find(change.Key, change.Revision, change.Type == Event.Types.EventType.Delete, _found);
        if (_found.Count == first)
            return;
        _matches.Add((new EncodedEvent(change, view), first.._found.Count));
        if (_found.Count <= limits.MatchesMax)
            return;

        // Staging 50,000 events for each of 20,000 watchers would need 16 GB. None of this revision has been staged yet, so these watchers
        // can read all of it from the history.
        foreach (var watcher in _found)
            Unsync(watcher, change.Revision);
        _matches.Clear();
        _found.Clear();
    }

    private void StageRevision()
    {
        foreach (var (change, watchers) in _matches)
        {
            var matched = CollectionsMarshal.AsSpan(_found)[watchers];
            var receivers = matched.Length > WatchLimits.NarrowWatchersMax ? _wideReceivers : _receivers;
            foreach (var watcher in matched)
                Stage(watcher, change, receivers);
        }

        _staged += _found.Count;
        _matches.Clear();
        _found.Clear();

        // Flush early, because the member-wide limits count only queued events, not staged ones.
        if (_staged > limits.MatchesMax)
            Flush();
    }

    private void Stage(Watcher watcher, EncodedEvent change, HashSet<ChannelWatchers> receivers)
    {
        if (!watcher.IsSynced)
            return;
        receivers.Add(watcher.Channel);
        try
        {
            if (watcher.Channel.NewEvents.TryAdd(watcher, change))
                EventsSent++;
            else
                Unsync(watcher, change.Revision); // the client is a slow consumer
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            watcher.Channel.Fail(error); // a large previous value is unreadable
        }
    }

    /// <summary>Lets a watcher catch up from the history, starting at the given revision.</summary>
    private void Unsync(Watcher watcher, long next)
    {
        if (!watcher.IsSynced)
            return;
        watcher.Next = next;
        Remove(watcher);
        watcher.Channel.OnUnsynced(watcher);
    }

    private void Flush()
    {
        foreach (var channel in _receivers)
            channel.Flush(channel.NewEvents);
        _wideReceivers.ExceptWith(_receivers);
        foreach (var channel in _wideReceivers)
            channel.Flush(channel.NewEvents, areWide: true);
        _receivers.Clear();
        _wideReceivers.Clear();
        _staged = 0;
    }
}
