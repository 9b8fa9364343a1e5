// SPDX-License-Identifier: Apache-2.0

namespace Raft.Serving.Watching;

/// <summary>
/// Collects a channel's events before they are added to its queue, so that clients always receive complete revisions. Each channel has one
/// instance for new events and one for events from the history, because different threads produce them.
/// </summary>
internal sealed class StagedEvents(SendQueue queue, WatchBudget budget)
{
    private readonly List<Watcher> _watchers = [];

    public bool IsEmpty => _watchers.Count == 0;

    /// <summary>The size of the staged events, in bytes.</summary>
    public long Bytes { get; private set; }

    private bool IsFull => queue.HasFailed || queue.Bytes + Bytes > budget.ChannelBytesMax;

    /// <summary>
    /// Stages an event. Returns false if the channel is full and the event belongs to a new revision; the events of a revision are never
    /// split.
    /// </summary>
    public bool TryAdd(Watcher watcher, EncodedEvent change)
    {
        if (watcher.Staged is not { } staged)
        {
            if (IsFull)
                return false;
            _watchers.Add(watcher);
        }
        else if (staged.Revision != change.Revision)
        {
            if (IsFull)
                return false;
            if (staged.EventBytes > budget.Limits.MessageBytesMax)
                Enqueue(watcher, staged);
        }

        Bytes += watcher.Stage(change);
        return true;
    }

    /// <summary>Adds all staged events to the queue.</summary>
    public void Flush()
    {
        foreach (var watcher in _watchers)
            queue.EnqueueStaged(watcher);
        _watchers.Clear();
        Bytes = 0;
    }

    private void Enqueue(Watcher watcher, WatchMessage staged)
    {
        Bytes -= staged.EventBytes;
        queue.EnqueueStaged(watcher);
    }
}
