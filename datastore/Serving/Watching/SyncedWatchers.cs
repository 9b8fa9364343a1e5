// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.Protocol.Etcd;

namespace Raft.Serving.Watching;

/// <summary>Watchers that receive events as they are committed. The <see cref="WatchHub"/> lock protects this class.</summary>
/// <param name="revision">The current revision of the store.</param>
internal sealed class SyncedWatchers(long revision)
{
    private readonly WatchIndex _index = new();
    private readonly List<Watcher> _found = [];
    private readonly HashSet<ChannelWatchers> _receivers = [];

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

    /// <summary>Queues each event for all matching watchers.</summary>
    public void Dispatch(IReadOnlyList<PublishedBatch> batches)
    {
        foreach (var (events, revision) in batches)
        {
            foreach (var change in events)
                Dispatch(change);
            Revision = Math.Max(Revision, revision);
        }

        foreach (var channel in _receivers)
            channel.Flush(channel.NewEvents);
        _receivers.Clear();
    }

    private void Dispatch(StoreEvent change)
    {
        _index.Find(change.Key, _found);
        if (_found.Count == 0)
            return;
        var encoded = new EncodedEvent(change);
        var isDelete = change.Type == Event.Types.EventType.Delete;
        foreach (var watcher in _found)
        {
            if (change.Revision < watcher.Next || !watcher.Accepts(isDelete))
                continue;
            _receivers.Add(watcher.Channel);
            if (watcher.Channel.NewEvents.TryAdd(watcher, encoded))
            {
                EventsSent++;
            }
            else
            {
                // The client is a slow consumer, so the watcher becomes unsynced and catches up from the history, starting at this
                // revision.
                watcher.Next = change.Revision;
                Remove(watcher);
                watcher.Channel.OnUnsynced(watcher);
            }
        }

        _found.Clear();
    }
}
