// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Extensions.Caching;

namespace Raft.Operator.Extensions.Reconciliation;

/// <summary>
/// Runs one reconciliation loop per key, for work that spans several resources. KubeOps has only queues for single resources, and only one
/// per type. A loop starts with its first trigger, and ends when it has no more work.
/// </summary>
/// <typeparam name="TState">Lives as long as the loop.</typeparam>
/// <param name="reconcile">Returns the delay until the next run, or null to end the loop. It must handle its own failures.</param>
/// <param name="parallel">The maximum number of concurrent runs.</param>
internal sealed class KeyedLoops<TState>(
    Func<ObjectKey, TState, CancellationToken, Task<TimeSpan?>> reconcile, int parallel, TimeProvider time, CancellationToken stop)
    : IDisposable
    where TState : new()
{
    /// <summary>The pause after each run. It merges the triggers that the run's own writes cause.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly Dictionary<ObjectKey, TaskCompletionSource> _triggers = [];
    private readonly SemaphoreSlim _workers = new(parallel);

    /// <summary>Runs the key's reconciliation soon. If it is running now, it runs once more.</summary>
    public void Trigger(ObjectKey key)
    {
        lock (_lock)
        {
            if (_triggers.TryGetValue(key, out var trigger))
            {
                trigger.TrySetResult();
                return;
            }

            _triggers[key] = new();
        }

        _ = Task.Run(() => RunAsync(key), stop);
    }

    public void Dispose() => _workers.Dispose();

    private async Task RunAsync(ObjectKey key)
    {
        var state = new TState();
        while (true)
        {
            await _workers.WaitAsync(stop).ConfigureAwait(false);
            var trigger = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            lock (_lock)
                _triggers[key] = trigger;

            TimeSpan? delay;
            try
            {
                delay = await reconcile(key, state, stop).ConfigureAwait(false);
            }
            finally
            {
                _workers.Release();
            }

            lock (_lock)
            {
                if (delay is null && !trigger.Task.IsCompleted && _triggers.Remove(key))
                    return;
            }

            await Task.WhenAll(Task.Delay(Pause, time, stop), trigger.Task.WaitAsync(delay ?? Pause, time, stop))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
