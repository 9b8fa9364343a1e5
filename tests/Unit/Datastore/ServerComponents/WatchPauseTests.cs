// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Lifecycle;

namespace Raft.ServerComponents.Tests;

public sealed class WatchPauseTests
{
    [Theory]
    [InlineData(0, 0)]
    [InlineData(66, 0)]
    [InlineData(67, 10)]
    [InlineData(134, 20)]
    [InlineData(670, 100)]
    [InlineData(100_000, 100)]
    public void Changes_are_collected_only_after_a_wide_one_and_for_as_long_as_the_manual_says(int streams, int milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), WatchLoop.PauseAfter(streams));
}
