// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Raft.Client;

namespace Raft.Agent.Tests;

[Trait("Starts", "nothing")]
public sealed class RetryDelayTests
{
    private static readonly RpcException Down = new(new(StatusCode.Unavailable, "no leader"));

    private readonly SkippingTime _time = new();

    [Fact]
    public async Task The_delay_doubles_up_to_its_maximum()
    {
        await new Retry { Time = _time }.RunAsync(() => FailWhileAsync(_time.DelaysMs.Count < 6), CancellationToken.None);

        Assert.Equal([100, 200, 400, 800, 1000, 1000], _time.DelaysMs);
    }

    [Fact]
    public async Task The_delay_starts_again_after_an_attempt_that_has_lasted_long()
    {
        await new Retry { Time = _time }.RunAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(_time.DelaysMs.Count == 3 ? 2 : 0));
                return FailWhileAsync(_time.DelaysMs.Count < 5);
            },
            CancellationToken.None);

        Assert.Equal([100, 200, 400, 100, 200], _time.DelaysMs);
    }

    [Fact]
    public async Task The_patience_counts_from_the_first_failure()
    {
        var retry = new Retry { Time = _time, Patience = TimeSpan.FromSeconds(3) };

        var error = await Assert.ThrowsAsync<RpcException>(() => retry.RunAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMinutes(_time.DelaysMs is [] ? 10 : 0));
                return FailWhileAsync(true);
            },
            CancellationToken.None));

        Assert.Same(Down, error);
        Assert.Equal([100, 200, 400, 800, 1000, 1000], _time.DelaysMs);
    }

    [Fact]
    public async Task A_lasting_error_is_not_repeated()
    {
        var denied = new RpcException(new(StatusCode.PermissionDenied, "permission denied"));

        await Assert.ThrowsAsync<RpcException>(() =>
            new Retry { Time = _time }.RunAsync(() => Task.FromException(denied), CancellationToken.None));

        Assert.Empty(_time.DelaysMs);
    }

    private static Task FailWhileAsync(bool fails) => fails ? Task.FromException(Down) : Task.CompletedTask;

    /// <summary>Ends each delay at once.</summary>
    private sealed class SkippingTime : FakeTimeProvider
    {
        public List<double> DelaysMs { get; } = [];

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            DelaysMs.Add(dueTime.TotalMilliseconds);
            var timer = base.CreateTimer(callback, state, dueTime, period);
            Advance(dueTime);
            return timer;
        }
    }
}
