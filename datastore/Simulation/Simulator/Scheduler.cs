// SPDX-License-Identifier: Apache-2.0

namespace Raft.Simulation;

/// <summary>The simulated clock and the queue of future events.</summary>
internal sealed class Scheduler
{
    private readonly PriorityQueue<Action, (long Time, long Order)> _events = new();
    private long _order;

    /// <summary>The simulated time in milliseconds.</summary>
    public long Now { get; private set; }

    /// <summary>Schedules an event. Events with the same time run in the order in which they were scheduled.</summary>
    public void Schedule(long milliseconds, Action action) => _events.Enqueue(action, (Now + milliseconds, _order++));

    /// <summary>Schedules an action to run when a task completes.</summary>
    public void OnCompleted<T>(Task<T> task, Action<Task<T>> action)
    {
        // Handle completed tasks directly, because their continuations would run on another thread.
        if (task.IsCompleted)
            Schedule(0, () => action(task));
        else
            task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => Schedule(0, () => action(task)));
    }

    public void RunUntil(Func<bool> isFinished)
    {
        while (!isFinished() && _events.TryDequeue(out var action, out var due))
        {
            Now = due.Time;
            action();
        }
    }
}
