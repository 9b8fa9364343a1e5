// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Raft.Server.Admission;

namespace Raft.ServerComponents.Tests;

public sealed class ExpensiveWriteLimiterTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource<int> _firstWrite = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_write_starts_after_the_previous_write_has_failed()
    {
        var limiter = new ExpensiveWriteLimiter(_time);
        var first = limiter.RunAsync(() => _firstWrite.Task, Stop);
        var second = limiter.RunAsync(static () => Task.FromResult(2), Stop);
        Assert.False(second.IsCompleted);

        _firstWrite.SetException(new IOException());

        await Assert.ThrowsAsync<IOException>(() => first);
        Assert.Equal(2, await second);
    }

    [Fact]
    public async Task Rejects_a_write_that_has_waited_too_long_but_not_the_running_write()
    {
        var limiter = new ExpensiveWriteLimiter(_time);
        var first = limiter.RunAsync(() => _firstWrite.Task, Stop);
        var second = limiter.RunAsync(static () => Task.FromResult(2), Stop);

        _time.Advance(ExpensiveWriteLimiter.Timeout);

        Assert.Equal(StatusCode.ResourceExhausted, (await Assert.ThrowsAsync<RpcException>(() => second)).StatusCode);
        _firstWrite.SetResult(1);
        Assert.Equal(1, await first);
    }
}
