// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Disk;

namespace Raft.Storage.Tests;

public sealed class SpaceWaitTests
{
    [Theory]
    [InlineData("", 28, true)]
    [InlineData("", 122, true)]
    [InlineData("IO error: While appending to file: 000012.sst: Disk quota exceeded", 0, true)]
    [InlineData("Input/output error", 5, false)]
    public void An_exceeded_file_system_quota_counts_as_a_full_volume(string message, int number, bool isFull) =>
        Assert.Equal(isFull, new SpaceWait(static _ => { }).Covers(new IOException(message, number)));
}
