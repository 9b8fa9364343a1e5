// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;

namespace Raft.Server.Calls.Admission.Watches;

/// <summary>
/// Wakes watch streams in small groups. One write can have events for hundreds of thousands of streams. If all of them entered the thread
/// pool's queue at once, other requests would wait behind them for seconds.
/// </summary>
/// <param name="queueWork">Adds an action to the end of the thread pool's queue.</param>
internal sealed class WakeUpQueue(Action<Action> queueWork)
{
    /// <summary>Enough to occupy the pool. A write passes through its queue about ten times, each time behind one group.</summary>
    public static readonly int GroupSize = 2 * Environment.ProcessorCount;

    private readonly Lock _lock = new();
    private readonly Queue<Signal> _deferred = [];

    /// <summary>The number of streams that have been woken in the current group.</summary>
    private int _woken;

    public Signal CreateSignal() => new(this);

    private void Wake(Signal signal)
    {
        lock (_lock)
        {
            if (_woken < GroupSize)
            {
                AddToGroup(signal);
            }
            else if (!signal.IsDeferred)
            {
                signal.IsDeferred = true;
                _deferred.Enqueue(signal);
            }
        }
    }

    private void AddToGroup(Signal signal)
    {
        signal.Release();

        // The next group starts after the thread pool has dequeued this group and all work that was queued before it.
        if (++_woken == GroupSize)
        {
            queueWork(StartNextGroup);
        }
    }

    private void StartNextGroup()
    {
        lock (_lock)
        {
            _woken = 0;
            while (_woken < GroupSize && _deferred.TryDequeue(out var signal))
            {
                signal.IsDeferred = false;
                AddToGroup(signal);
            }
        }
    }

    /// <summary>Signals to one stream that messages are pending. Multiple signals are coalesced.</summary>
    internal sealed class Signal(WakeUpQueue queue)
    {
        private readonly Channel<bool> _channel = Channel.CreateBounded<bool>(
            new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });

        /// <summary>Whether the signal is waiting for a later group. Guarded by the queue's lock.</summary>
        internal bool IsDeferred { get; set; }

        public void Set() => queue.Wake(this);

        /// <exception cref="OperationCanceledException">The call was canceled.</exception>
        public ValueTask<bool> WaitAsync(CancellationToken cancellation) => _channel.Reader.ReadAsync(cancellation);

        /// <summary>Wakes the stream without waiting for a group.</summary>
        internal void Release() => _channel.Writer.TryWrite(true);
    }
}
