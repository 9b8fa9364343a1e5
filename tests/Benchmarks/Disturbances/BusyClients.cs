// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Bystander;

namespace Raft.Benchmarks.Disturbances;

/// <summary>Clients that share one connection, and send expensive requests without a pause.</summary>
internal abstract class BusyClients(int clients) : Disturbance
{
    protected const int Seconds = 4;

    protected int Clients => clients;

    /// <summary>An overloaded server may refuse a request or let it time out. Only successes count.</summary>
    public override async Task<long> RunAsync(Scene scene, CancellationToken end)
    {
        using var over = new CancellationTokenSource(TimeSpan.FromSeconds(Seconds));
        var completed = await Task.WhenAll(Enumerable.Range(0, clients).Select(client => Task.Run(async () =>
        {
            var successes = 0L;
            while (!over.IsCancellationRequested)
            {
                var request = SendAsync(scene, client, end);
                await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                successes += request.IsCompletedSuccessfully ? 1 : 0;
            }

            return successes;
        })));
        return completed.Sum();
    }

    protected abstract Task SendAsync(Scene scene, int client, CancellationToken end);
}
