// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using KubeOps.Operator.Queue;

namespace Raft.Operator.KubeOps.Tests.Queue;

public sealed class BackoffTests
{
    private static readonly TimeSpan Initial = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Maximum = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(0, 0.5)]
    [InlineData(1, 1)]
    [InlineData(3, 4)]
    [InlineData(10, 60)]
    public void The_delay_doubles_up_to_the_maximum(int previousFailures, double seconds) =>
        Assert.Equal(seconds, new Backoff(Initial, Maximum, () => 1).GetDelay(previousFailures).TotalSeconds, 3);

    [Fact]
    public void The_delay_is_bounded_after_any_number_of_failures() =>
        Gen.Select(Gen.Int[0, int.MaxValue], Gen.Double[0, 1]).Seeded().Sample((previousFailures, random) =>
        {
            var delay = new Backoff(Initial, Maximum, () => random).GetDelay(previousFailures);
            return delay >= Initial / 2 && delay <= Maximum;
        });
}
