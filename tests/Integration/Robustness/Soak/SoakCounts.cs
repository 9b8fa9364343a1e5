// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Grpc.Core;

namespace Raft.Robustness.Tests.Soak;

/// <summary>Counts what a soak test has achieved, and repeats its activities.</summary>
internal sealed class SoakCounts
{
    private readonly ConcurrentDictionary<string, long> _counts = [];

    public static DateTime Deadline => DateTime.UtcNow.AddSeconds(20);

    public void Add(string what, long count = 1) => _counts.AddOrUpdate(what, count, (_, sum) => sum + count);

    /// <summary>Repeats an activity until the token is canceled. A failed call is counted, because members come and go.</summary>
    public async Task RepeatAsync(TimeSpan interval, Func<Task> activity, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(interval);
        while (await timer.WaitForNextTickAsync(CancellationToken.None) && !stop.IsCancellationRequested)
        {
            try
            {
                await activity();
            }
            catch (RpcException error)
            {
                Add($"failures ({error.StatusCode})");
            }
        }
    }

    public override string ToString() =>
        string.Join(", ", _counts.OrderByDescending(count => count.Value).Select(count => $"{count.Value:N0} {count.Key}"));
}
