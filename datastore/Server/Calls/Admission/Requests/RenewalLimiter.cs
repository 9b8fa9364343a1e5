// SPDX-License-Identifier: Apache-2.0

using Raft.Node;
using Raft.Server.Limits;

namespace Raft.Server.Calls.Admission.Requests;

/// <summary>
/// Limits the lease renewals that wait for the leader, so that they leave most of the node's pending requests to reads and writes. Further
/// ones slow down their stream. Rejecting one would end the stream, and with it the renewals of all its leases.
/// </summary>
internal sealed class RenewalLimiter(LimitTable limits, TimeProvider time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Those in flight need only one confirmation by a quorum.</summary>
    private readonly FairLimiter _renewals = new(limits.LeaseRenewals);

    /// <summary>Waits for a permit, and then starts a renewal. Streams take turns, because each waits for one permit at a time.</summary>
    /// <returns>The running renewal.</returns>
    public async ValueTask<Task<T>> StartAsync<T>(Caller? caller, Func<Task<T>> renew, CancellationToken cancellation) =>
        RunAsync(await _renewals.AcquireAsync(caller, amount: 1, cancellation), renew, cancellation);

    private async Task<T> RunAsync<T>(Permit permit, Func<Task<T>> renew, CancellationToken cancellation)
    {
        using (permit)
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
    }
}
