// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits.Connections;

/// <summary>
/// Lets the TLS handshakes of clients compute a few at a time. Thousands of them would otherwise fill the thread pool's queue for seconds,
/// in front of the messages of peers and the renewals of leases. Thread-safe.
/// </summary>
/// <remarks>
/// Each turn starts at the end of that queue, so handshakes get the time that other work leaves. Those that have begun go first, so that
/// their work is not lost to a client that gives up.
/// </remarks>
internal sealed class HandshakeTurns(int count)
{
    private readonly Lock _lock = new();
    private readonly Queue<TaskCompletionSource> _begun = [], _new = [];
    private int _free = count;

    /// <summary>Half of the thread pool stays free for other work.</summary>
    public HandshakeTurns()
        : this(Math.Max(1, Environment.ProcessorCount / 2))
    {
    }

    /// <summary>Waits for a turn. Pass it on with <see cref="Release"/>.</summary>
    public Task TakeAsync(bool hasBegun)
    {
        var turn = new TaskCompletionSource();
        lock (_lock)
        {
            if (_free == 0)
            {
                (hasBegun ? _begun : _new).Enqueue(turn);
            }
            else
            {
                _free--;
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
                Start(next);
            else
                _free++;
        }
    }

    private static void Start(TaskCompletionSource turn) =>
        ThreadPool.UnsafeQueueUserWorkItem(static turn => turn.SetResult(), turn, preferLocal: false);
}
