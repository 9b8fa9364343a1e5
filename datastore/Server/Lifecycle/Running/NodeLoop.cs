// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Consensus;
using Raft.Storage.Log;

namespace Raft.Server.Lifecycle.Running;

/// <summary>
/// Runs the event loop of the node and supplies its ticks. The loop has its own thread, so that neither expensive requests nor an exhausted
/// thread pool delay a heartbeat.
/// </summary>
/// <remarks>
/// While the node is lightly loaded, the thread that posts an input also runs the iteration that processes it, and on a follower writes the
/// log. With a single client, waking another thread would account for most of the request latency. Under load, the event loop thread
/// runs all iterations, so that inputs that arrive while that thread is waking up are processed as one batch. A running
/// history compaction counts as load, because a posting thread would otherwise run many compaction steps before it writes its log entries.
/// </remarks>
internal sealed class NodeLoop(TimeSpan tick, WriteAheadLog log) : IDisposable
{
    /// <summary>Maximum number of iterations that a posting thread runs before handing off to the event loop thread.</summary>
    private const int InlineIterationsMax = 16;

    /// <summary>Interval at which deferred commit-index updates are sent, in milliseconds.</summary>
    private const int DeferredCommitMs = 1;

    // Wakes the event loop thread. The event is never disposed, because a thread that posts an input may still signal it after shutdown.
    private readonly AutoResetEvent _wake = new(initialState: false);

    /// <summary>The lock that is held while an iteration runs.</summary>
    private readonly Lock _iteration = new();

    private Node.Node? _node;
    private Action<ConsensusStatus> _observe = static _ => { };
    private Thread? _thread;
    private volatile bool _isStopping;

    /// <summary>The most recently scheduled background operation. Guarded by the lock.</summary>
    private Task _background = Task.CompletedTask;

    /// <summary>
    /// Whether another iteration may be needed. Every thread rechecks this flag after releasing the lock, because a thread that fails to
    /// acquire the lock relies on the lock holder to process its input.
    /// </summary>
    private volatile bool _hasWork = true;

    /// <summary>The value of <see cref="Environment.TickCount64"/> when the current iteration began, or 0 between iterations.</summary>
    private long _iterationStart;

    private long _lateHeartbeats;

    /// <summary>How long the current iteration has been running. Only the store can block an iteration.</summary>
    public TimeSpan BlockedFor =>
        TimeSpan.FromMilliseconds(Volatile.Read(ref _iterationStart) is > 0 and var start ? Environment.TickCount64 - start : 0);

    /// <summary>The heartbeats that a leader has sent more than one interval late. Each follower counts, as in etcd.</summary>
    public long LateHeartbeats => Volatile.Read(ref _lateHeartbeats);

    private bool HasWork
    {
        get
        {
            // The barrier orders the lock release before this read. Either the posting thread finds the lock free, or this thread sees the
            // posted input.
            Interlocked.MemoryBarrier();
            return _hasWork;
        }
    }

    /// <summary>
    /// Ensures that all posted inputs are processed, either on the calling thread or on the event loop thread. Can be called from any
    /// thread.
    /// </summary>
    /// <param name="mayWrite">Whether the calling thread may write to the log, which blocks it for as long as the disk stalls.</param>
    public void Wake(bool mayWrite)
    {
        _hasWork = true;
        if (_node is not { IsLightlyLoaded: true } node || _iteration.IsHeldByCurrentThread)
        {
            _wake.Set();
            return;
        }

        var writes = false;
        for (var iterations = 0; HasWork; iterations++)
        {
            if (iterations == InlineIterationsMax || !node.IsLightlyLoaded)
            {
                _wake.Set();
                break;
            }

            if (!_iteration.TryEnter())
            {
                break;
            }

            writes |= mayWrite && log.TryWriteInline();
            RunIteration(node);
        }

        // Write to the log after releasing the lock, so that a slow disk does not block the loop.
        if (writes)
        {
            log.WritePending();
        }
    }

    /// <param name="observe">Called after each iteration that has done work.</param>
    public void Start(Node.Node node, Action<ConsensusStatus> observe)
    {
        _observe = observe;
        _node = node;
        _thread = new Thread(() => Run(node)) { Name = "raft", IsBackground = true, Priority = ThreadPriority.AboveNormal };
        _thread.Start();
    }

    /// <summary>
    /// Runs a slow operation on another thread so that it does not delay the event loop. Operations run sequentially, in order. Must be
    /// called during an iteration.
    /// </summary>
    public void RunInBackground(Action operation) => _background = _background.ContinueWith(
        _ => operation(), CancellationToken.None, TaskContinuationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Stops the loop, and waits for the current iteration and the background operations to finish.</summary>
    public void Dispose()
    {
        _isStopping = true;
        _wake.Set();
        _thread?.Join();
        Task background;
        lock (_iteration)
        {
            background = _background;
        }

        background.Wait();
    }

    private void Run(Node.Node node)
    {
        var clock = Stopwatch.StartNew();
        var nextTick = tick;
        while (!_isStopping)
        {
            while (!_isStopping && clock.Elapsed < nextTick && HasWork && _iteration.TryEnter())
            {
                RunIteration(node);
            }

            if (nextTick - clock.Elapsed is { Ticks: > 0 } remaining)
            {
                // Round up, because a timeout of 0 ms would busy-wait during the last millisecond.
                var pause = node.DefersCommitUpdates ? DeferredCommitMs : (int)Math.Ceiling(remaining.TotalMilliseconds);
                if (!_wake.WaitOne(pause) && node.DefersCommitUpdates)
                {
                    _iteration.Enter();
                    node.SendDeferredCommit();
                    RunIteration(node);
                }

                continue;
            }

            // Skip any ticks that were missed while the process was paused, for example by garbage collection. Delivering them in a burst
            // would trigger an election timeout even though the leader is healthy.
            _iteration.Enter();
            node.Tick();
            var isLate = nextTick + tick < clock.Elapsed;
            if (isLate && node.Status.IsLeader)
            {
                Interlocked.Add(ref _lateHeartbeats, node.Status.Consensus.Progress.Count - 1);
            }

            nextTick = isLate ? clock.Elapsed + tick : nextTick + tick;
            RunIteration(node);
        }
    }

    /// <summary>Runs one iteration and releases the lock, which the caller must hold.</summary>
    private void RunIteration(Node.Node node)
    {
        try
        {
            _hasWork = false;
            Volatile.Write(ref _iterationStart, Environment.TickCount64);
            if (!_isStopping && node.RunIteration())
            {
                _hasWork = true;
                _observe(node.Status.Consensus);
            }
        }
        finally
        {
            Volatile.Write(ref _iterationStart, 0);
            _iteration.Exit();
        }
    }
}
