// SPDX-License-Identifier: Apache-2.0

using Raft.Node;
using Raft.Server.Calls.Admission.Requests;

namespace Raft.Limits.Tests;

public sealed class RenewalLimiterTests
{
    [Fact]
    public async Task Renewals_beyond_the_limit_wait_until_an_earlier_one_has_ended()
    {
        var limiter = new RenewalLimiter(TestLimits.Create(), TimeProvider.System);
        var (leader, started) = (new TaskCompletionSource<int>(), 0);

        var renewals = Enumerable.Range(0, 5_000).Select(_ => limiter.StartAsync(caller: null, Renew, default).AsTask().Unwrap()).ToList();

        Assert.Equal(2_000, started);
        leader.SetResult(60);
        Assert.Equal([60], (await Task.WhenAll(renewals)).Distinct());

        Task<int> Renew()
        {
            Interlocked.Increment(ref started);
            return leader.Task;
        }
    }

    [Fact]
    public async Task A_renewal_waits_for_a_node_that_has_too_many_requests()
    {
        var limiter = new RenewalLimiter(TestLimits.Create(), TimeProvider.System);
        var rejection = Task.FromException<int>(new RequestRejectedException(NodeError.TooManyRequests, isDefiniteError: true));
        var attempts = new Queue<Task<int>>([rejection, Task.FromResult(60)]);

        Assert.Equal(60, await await limiter.StartAsync(caller: null, attempts.Dequeue, default));
    }
}
