// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Limits;

namespace Raft.Server.Connections.Accepting;

/// <summary>
/// Lets the TLS handshakes of clients compute a few at a time. Thousands of them would otherwise fill the thread pool's queue for seconds,
/// in front of the messages of peers and the renewals of leases. Thread-safe.
/// </summary>
/// <remarks>
/// Each turn starts at the end of that queue, so handshakes get the time that other work leaves. Those that have begun go first, so that
/// their work is not lost to a client that gives up.
/// </remarks>
internal sealed class HandshakeTurns(LimitTable limits)
{
    private readonly Lock _lock = new();
    private readonly Limit _limit = limits.TlsHandshakes;
    private readonly Queue<(TaskCompletionSource Turn, Limit.Wait Wait)> _begun = [], _new = [];

    /// <summary>Waits for a turn. Pass it on with <see cref="Release"/>.</summary>
    public Task TakeAsync(bool hasBegun)
    {
        var turn = new TaskCompletionSource();
        lock (_lock)
        {
            if (_limit.Used >= _limit.Capacity)
            {
                (hasBegun ? _begun : _new).Enqueue((turn, _limit.BeginWait(caller: null)));
            }
            else
            {
                _limit.Add(1);
                Start(turn);
            }
        }

        return turn.Task;
    }

    public void Release()
    {
        lock (_lock)
        {
            if (_begun.TryDequeue(out var next) || _new.TryDequeue(out next))
            {
                next.Wait.Dispose();
                Start(next.Turn);
            }
            else
            {
                _limit.Add(-1);
            }
        }
    }

    private static void Start(TaskCompletionSource turn) =>
        ThreadPool.UnsafeQueueUserWorkItem(static turn => turn.SetResult(), turn, preferLocal: false);
}
