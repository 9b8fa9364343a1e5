// SPDX-License-Identifier: Apache-2.0

using Raft.Node;

namespace Raft.Server.Limits.Requests;

/// <summary>
/// Limits the lease renewals that wait for the leader, so that they leave most of the node's places to reads and writes. Further ones slow
/// down their stream. Rejecting one would end the stream, and with it the renewals of all its leases.
/// </summary>
internal sealed class RenewalLimiter(TimeProvider time) : IDisposable
{
    /// <summary>A tenth of the node's places. Those in flight share one confirmation by a quorum.</summary>
    private const int InFlightMax = 2_000;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly SemaphoreSlim _places = new(InFlightMax);

    /// <summary>Waits for a place, and then starts a renewal. Streams take turns, because each waits for one place at a time.</summary>
    /// <returns>The running renewal.</returns>
    public async ValueTask<Task<T>> StartAsync<T>(Func<Task<T>> renew, CancellationToken cancellation)
    {
        await _places.WaitAsync(cancellation);
        return RunAsync(renew, cancellation);
    }

    public void Dispose() => _places.Dispose();

    private async Task<T> RunAsync<T>(Func<Task<T>> renew, CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                try
                {
                    return await renew();
                }
                catch (RequestRejectedException rejection) when (rejection.Error.IsOverload)
                {
                    await Task.Delay(RetryDelay, time, cancellation);
                }
            }
        }
        finally
        {
            _places.Release();
        }
    }
}
