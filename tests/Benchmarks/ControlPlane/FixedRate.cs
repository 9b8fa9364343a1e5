// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Benchmarks.Loads;

namespace Raft.Benchmarks.ControlPlane;

/// <summary>Starts requests at a fixed rate, however slow they are, so that latency and CPU time can be compared between servers.</summary>
internal sealed class FixedRate(int perSecond, Func<Task> send)
{
    private readonly Lock _gate = new();
    private (LatencyHistogram Latencies, int Failures) _results = (new(), 0);

    /// <summary>Runs until it is canceled, and then waits for the requests in flight.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        var (started, sent, running) = (Stopwatch.GetTimestamp(), 0L, new Queue<Task>());
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(Math.Max(1, 1000.0 / perSecond)));
        while (!end.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            for (; sent < Stopwatch.GetElapsedTime(started).TotalSeconds * perSecond; sent++)
                running.Enqueue(MeasureAsync());
            while (running.TryPeek(out var oldest) && oldest.IsCompleted)
                await running.Dequeue();
        }

        await Task.WhenAll(running);
    }

    /// <summary>Returns the results of the requests that have ended since the previous call.</summary>
    public (LatencyHistogram Latencies, int Failures) Take()
    {
        lock (_gate)
        {
            (var results, _results) = (_results, (new(), 0));
            return results;
        }
    }

    private async Task MeasureAsync()
    {
        var started = Stopwatch.GetTimestamp();
        var request = send();
        await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _results.Latencies.Record(Stopwatch.GetTimestamp() - started);
            _results.Failures += request.IsCompletedSuccessfully ? 0 : 1;
        }
    }
}
