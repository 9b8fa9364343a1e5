// SPDX-License-Identifier: Apache-2.0

using Raft.Serving.Watching;

namespace Raft.Server.Lifecycle.Running;

/// <summary>
/// Runs the watch hub on two threads: one sends new events, the other reads history for unsynced watchers. The threads do not delay each
/// other, the event loop or client requests.
/// </summary>
internal sealed class WatchLoop : IDisposable
{
    private readonly WatchHub _hub;
    private readonly Worker _events;
    private readonly Worker _history;

    public WatchLoop(WatchHub hub)
    {
        _hub = hub;
        _events = new Worker("watch", () =>
        {
            hub.Dispatch();
            return false;
        });
        _history = new Worker("watch history", hub.CatchUp);
        (hub.WakeDispatch, hub.WakeCatchUp) = (_events.Wake, _history.Wake);
    }

    /// <summary>Stops both threads. The node must already be stopped.</summary>
    public void Dispose()
    {
        // Detach the callbacks first, because clients that are still connected can wake the hub after the workers have been disposed.
        (_hub.WakeDispatch, _hub.WakeCatchUp) = (static () => { }, static () => { });
        _events.Dispose();
        _history.Dispose();
        _hub.Dispatch(); // pending events can hold views, which would keep the store open
    }

    /// <summary>A thread that processes all pending work and then sleeps until it is woken.</summary>
    private sealed class Worker : IDisposable
    {
        private readonly AutoResetEvent _wake = new(initialState: true);
        private readonly Thread _thread;
        private volatile bool _isStopping;

        /// <param name="work">Processes one batch of work and returns whether more work is pending.</param>
        public Worker(string name, Func<bool> work)
        {
            _thread = new Thread(() => Run(work)) { Name = name, IsBackground = true };
            _thread.Start();
        }

        public void Wake() => _wake.Set();

        public void Dispose()
        {
            _isStopping = true;
            _wake.Set();
            _thread.Join();
            _wake.Dispose();
        }

        private void Run(Func<bool> work)
        {
            while (!_isStopping)
            {
                if (!work())
                {
                    _wake.WaitOne();
                }
            }
        }
    }
}
