// SPDX-License-Identifier: Apache-2.0

namespace Raft.Serving.Watching;

/// <summary>Tracks the resources that watches use, and enforces their limits. Thread-safe.</summary>
internal sealed class WatchBudget(WatchLimits limits)
{
    private int _watchers;
    private long _watchedBytes;
    private long _queuedBytes;

    public WatchLimits Limits => limits;

    public int Watchers => Volatile.Read(ref _watchers);

    /// <summary>
    /// The total size of unsent events across all channels, in bytes. An event that is queued on several channels is counted once per
    /// channel.
    /// </summary>
    public long QueuedBytes => Volatile.Read(ref _queuedBytes);

    /// <summary>The current maximum size of a channel's unsent events, in bytes.</summary>
    public int ChannelBytesMax =>
        QueuedBytes > limits.QueuedBytesMax ? Math.Min(limits.ReducedChannelBytesMax, limits.ChannelBytesMax) : limits.ChannelBytesMax;

    /// <summary>Charges a new watcher to the budget. Returns false if a limit would be exceeded.</summary>
    public bool TryAddWatcher(WatchedRange range)
    {
        var bytes = Interlocked.Add(ref _watchedBytes, range.Bytes);
        if (Interlocked.Increment(ref _watchers) <= limits.WatchersMax && bytes <= limits.WatchedBytesMax)
            return true;
        RemoveWatcher(range);
        return false;
    }

    public void RemoveWatcher(WatchedRange range)
    {
        Interlocked.Decrement(ref _watchers);
        Interlocked.Add(ref _watchedBytes, -range.Bytes);
    }

    /// <summary>Adjusts the total size of unsent events. A negative value accounts for events that have been sent.</summary>
    public void AddQueuedBytes(long bytes) => Interlocked.Add(ref _queuedBytes, bytes);
}
