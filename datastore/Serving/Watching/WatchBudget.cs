// SPDX-License-Identifier: Apache-2.0

namespace Raft.Serving.Watching;

/// <summary>Tracks the resources that watches use, and enforces their limits. Thread-safe.</summary>
internal sealed class WatchBudget(WatchLimits limits)
{
    private int _watchers;
    private long _watchedBytes;
    private long _queuedBytes;
    private long _queuedEvents;
    private int _unsyncedWatchers;

    public WatchLimits Limits => limits;

    public int Watchers => Volatile.Read(ref _watchers);

    public long WatchedBytes => Volatile.Read(ref _watchedBytes);

    public int UnsyncedWatchers => Volatile.Read(ref _unsyncedWatchers);

    /// <summary>
    /// The total size of unsent events across all channels, in bytes. An event that is queued on several channels is counted once per
    /// channel.
    /// </summary>
    public long QueuedBytes => Volatile.Read(ref _queuedBytes);

    public long QueuedEvents => Volatile.Read(ref _queuedEvents);

    /// <summary>The current maximum size of a channel's unsent events, in bytes.</summary>
    public int ChannelBytesMax =>
        QueuedBytes > limits.QueuedBytesMax ? Math.Min(limits.ReducedChannelBytesMax, limits.ChannelBytesMax) : limits.ChannelBytesMax;

    /// <summary>Charges a new watcher to the budget. Charges nothing if it returns a limit.</summary>
    /// <param name="channelWatchers">The number of watchers that the channel already has.</param>
    public WatcherLimit AddWatcher(WatchedRange range, int channelWatchers)
    {
        var bytes = Interlocked.Add(ref _watchedBytes, range.Bytes);
        var exceeded = Interlocked.Increment(ref _watchers) > limits.WatchersMax ? WatcherLimit.Watchers
            : bytes > limits.WatchedBytesMax ? WatcherLimit.WatchedBytes
            : channelWatchers >= limits.ChannelWatchersMax ? WatcherLimit.ChannelWatchers
            : WatcherLimit.None;
        if (exceeded != WatcherLimit.None)
            RemoveWatcher(range);
        return exceeded;
    }

    public void RemoveWatcher(WatchedRange range)
    {
        Interlocked.Decrement(ref _watchers);
        Interlocked.Add(ref _watchedBytes, -range.Bytes);
    }

    public void AddUnsyncedWatchers(int count) => Interlocked.Add(ref _unsyncedWatchers, count);

    /// <summary>Whether a channel's queue may grow to the given number of events.</summary>
    public bool CanQueue(long events) =>
        events <= limits.ReducedChannelEventsMax || Volatile.Read(ref _queuedEvents) < limits.QueuedEventsMax;

    /// <summary>Adjusts the totals of unsent events. Negative values account for events that have been sent.</summary>
    public void AddQueued(long bytes, long events)
    {
        Interlocked.Add(ref _queuedBytes, bytes);
        Interlocked.Add(ref _queuedEvents, events);
    }
}
