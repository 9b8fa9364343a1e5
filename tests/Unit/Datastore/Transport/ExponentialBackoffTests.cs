// SPDX-License-Identifier: Apache-2.0

using Raft.Client;

namespace Raft.Transport.Tests;

public sealed class ExponentialBackoffTests
{
    private static readonly ExponentialBackoff Backoff = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(1));

    [Theory]
    [InlineData(0, 100)]
    [InlineData(1, 200)]
    [InlineData(3, 800)]
    [InlineData(4, 1000)]
    [InlineData(64, 1000)]
    [InlineData(int.MaxValue, 1000)]
    public void The_delay_doubles_up_to_its_maximum(int earlierFailures, int milliseconds)
    {
        var delay = TimeSpan.FromMilliseconds(milliseconds);

        Assert.Equal(delay, Backoff.GetDelay(earlierFailures));
        Assert.InRange(Backoff.GetRandomDelay(earlierFailures), delay / 2, delay);
    }
}
