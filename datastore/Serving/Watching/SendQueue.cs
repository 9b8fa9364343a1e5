// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;

namespace Raft.Serving.Watching;

/// <summary>
/// The unsent messages of a channel. The queue has its own lock, so that sending to a client does not wait for <see cref="WatchHub"/>.
/// </summary>
internal sealed class SendQueue(WatchBudget budget)
{
    private readonly Lock _lock = new();
    private readonly Queue<WatchMessage> _messages = new();
    private volatile ExceptionDispatchInfo? _error;
    private long _queuedBytes;
    private long _queuedEvents;
    private (long Bytes, long Events) _taken;
    private bool _isPaused;

    /// <summary>The number of unsent messages.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
                return _messages.Count;
        }
    }

    /// <summary>The size of all events in the queue and in the most recently dequeued message, in bytes.</summary>
    public long Bytes => Volatile.Read(ref _queuedBytes);

    /// <summary>Whether the channel has failed. It may have missed events, so the queue discards all further messages.</summary>
    public bool HasFailed => _error is not null;

    /// <summary>Dequeues the next message. The caller must already have sent the previous message.</summary>
    /// <param name="isDrained">Whether the queue was paused and has capacity again.</param>
    public bool TryTake([NotNullWhen(true)] out WatchMessage? message, out bool isDrained)
    {
        lock (_lock)
        {
            isDrained = ReleaseTaken();
            if (_messages.TryDequeue(out message))
            {
                _taken = (message.EventBytes, message.Events.Count);
                message.Close();

                // The watcher must not keep the events alive after they have been sent.
                if (message.Watcher is { } watcher && watcher.LastQueued == message)
                    watcher.LastQueued = null;
            }

            return message is not null;
        }
    }

    /// <summary>Stops counting the message that was dequeued last. Returns whether the queue was paused and has capacity again.</summary>
    public bool ReleaseTaken()
    {
        lock (_lock)
        {
            AddQueued(-_taken.Bytes, -_taken.Events);
            _taken = default;
            var isDrained = _isPaused && HasCapacity(0);
            _isPaused &= !isDrained;
            return isDrained;
        }
    }

    /// <summary>Throws the error that caused the channel to fail, if any, once no message is left.</summary>
    public void ThrowIfFailed()
    {
        if (_error is { } error && Count == 0)
            error.Throw();
    }

    /// <summary>Fails the channel with an error. The client receives the remaining messages first.</summary>
    public void Fail(Exception error) => _error = ExceptionDispatchInfo.Capture(error);

    /// <summary>
    /// Pauses the queue until half of its capacity is free. <see cref="TryTake"/> reports when that happens, once per pause.
    /// </summary>
    /// <param name="stagedBytes">The size of the staged events that are about to be queued, in bytes.</param>
    /// <returns>False if there is already sufficient capacity.</returns>
    public bool PauseUntilDrained(long stagedBytes)
    {
        lock (_lock)
        {
            if (HasCapacity(stagedBytes))
                return false;
            return _isPaused = true;
        }
    }

    /// <summary>Adds a message without events.</summary>
    /// <param name="watcher">The watcher that the message is for. Subsequent events for this watcher are queued after the message.</param>
    public void Enqueue(WatchMessage message, Watcher? watcher)
    {
        lock (_lock)
        {
            watcher?.LastQueued?.Close();
            message.Close();
            if (!HasFailed)
                _messages.Enqueue(message);
        }
    }

    /// <summary>Queues a watcher's staged events, appending them to its last queued message if possible.</summary>
    public void EnqueueStaged(Watcher watcher)
    {
        lock (_lock)
        {
            if (watcher.Staged is not { } staged)
                return;
            watcher.Staged = null;
            if (watcher.IsCanceled)
                return;
            if (!HasFailed && !budget.CanQueue(_queuedEvents + staged.Events.Count))
                Fail(new WatchOverloadException());
            if (HasFailed)
                return;
            watcher.HasRecentEvents = true;
            AddQueued(staged.EventBytes, staged.Events.Count);
            if (watcher.LastQueued is { IsClosed: false } last && last.EventBytes + staged.EventBytes <= budget.Limits.MessageBytesMax)
            {
                last.Append(staged);
            }
            else
            {
                _messages.Enqueue(staged);
                watcher.LastQueued = staged;
            }
        }
    }

    /// <summary>Queues a message that applies to all watchers. Subsequent events are queued after this message.</summary>
    public void EnqueueForAll(WatchMessage message, IEnumerable<Watcher> watchers)
    {
        lock (_lock)
        {
            foreach (var watcher in watchers)
                watcher.LastQueued?.Close();
            message.Close();
            if (!HasFailed)
                _messages.Enqueue(message);
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            _messages.Clear();
            AddQueued(-_queuedBytes, -_queuedEvents);
            _taken = default;
        }
    }

    private bool HasCapacity(long stagedBytes) => !HasFailed && _queuedBytes + stagedBytes <= budget.ChannelBytesMax / 2;

    private void AddQueued(long bytes, long events)
    {
        _queuedBytes += bytes;
        _queuedEvents += events;
        if (events != 0)
            budget.AddQueued(bytes, events);
    }
}
