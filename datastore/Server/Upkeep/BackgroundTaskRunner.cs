// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Upkeep;

/// <summary>Runs the background tasks of a member until it stops. Not thread-safe.</summary>
internal sealed class BackgroundTaskRunner(TimeProvider time, ILogger logger) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _tasks = [];

    /// <summary>Starts a task that runs until canceled. If the task fails, the error is logged and the task is not restarted.</summary>
    public void Start(string name, Func<CancellationToken, Task> run) => _tasks.Add(Task.Run(async () =>
    {
        try
        {
            await run(_stop.Token);
        }
        catch (Exception error) when (!_stop.IsCancellationRequested)
        {
            logger.BackgroundTaskEnded(error, name);
        }
    }));

    /// <summary>Runs a task twice a second, by default. A failure is logged, and the task runs again at the next interval.</summary>
    public void StartPeriodic(string name, Func<CancellationToken, Task> run, TimeSpan? interval = null) => Start(name, async stop =>
    {
        using var timer = new PeriodicTimer(interval ?? Interval, time);
        do
        {
            try
            {
                await run(stop);
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                logger.BackgroundTaskFailed(name, timer.Period, error.Message);
            }
        }
        while (await timer.WaitForNextTickAsync(stop));
    });

    public void StartPeriodic(string name, Action run, TimeSpan? interval = null) => StartPeriodic(name, _ =>
    {
        run();
        return Task.CompletedTask;
    }, interval);

    /// <summary>Cancels all tasks and waits for them to finish.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => _stop.Dispose();
}
