// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Disk;

namespace Raft.Storage.Tests;

public sealed class SpaceWaitTests
{
    [Theory]
    [InlineData("", 28, true)]
    [InlineData("", 122, true)]
    [InlineData("IO error: While appending to file: 000012.sst: No space left on device", 0, true)]
    [InlineData("IO error: While appending to file: MANIFEST-000005: Disk quota exceeded", 0, false)]
    [InlineData("Input/output error", 5, false)]
    public void Waits_only_for_errors_that_end_when_space_returns(string message, int number, bool isFull) =>
        Assert.Equal(isFull, new SpaceWait(static _ => { }).Covers(new IOException(message, number)));
}
