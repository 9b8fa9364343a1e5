// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server;

/// <summary>
/// Runs work that would block the thread pool, each on a thread of its own. A thread then waits a moment for further work, because
/// starting one takes longer than a small hash, and a snapshot needs two for each MiB.
/// </summary>
internal sealed class LongWork : TaskScheduler
{
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(2);
    private static readonly LongWork Threads = new();

    private readonly Queue<Task> _waiting = new();
    private int _idleThreads;

    /// <param name="cancellation">Cancels the work unless it has begun.</param>
    public static Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellation) =>
        Task.Factory.StartNew(work, cancellation, TaskCreationOptions.HideScheduler, Threads);

    protected override void QueueTask(Task task)
    {
        lock (_waiting)
        {
            _waiting.Enqueue(task);
            if (_idleThreads >= _waiting.Count)
            {
                Monitor.Pulse(_waiting);
                return;
            }
        }

        new Thread(Serve) { IsBackground = true, Name = "long work" }.UnsafeStart();
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task>? GetScheduledTasks() => null;

    private void Serve()
    {
        while (TakeNext() is { } task)
            TryExecuteTask(task);
    }

    private Task? TakeNext()
    {
        lock (_waiting)
        {
            _idleThreads++;
            if (_waiting.Count == 0)
                Monitor.Wait(_waiting, IdleTime);
            _idleThreads--;
            return _waiting.TryDequeue(out var task) ? task : null;
        }
    }
}
