// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Connections;

namespace Raft.ServerComponents.Tests;

public sealed class BlockPoolTests
{
    [Fact]
    public void After_a_burst_it_keeps_no_more_than_its_bound()
    {
        using var pool = new BlockPool(keptBytesMax: 10 * 4096);
        var burst = Enumerable.Range(0, 100).Select(_ => pool.Rent()).ToList();
        burst.ForEach(static block => block.Dispose());

        var next = Enumerable.Range(0, 100).Select(_ => pool.Rent()).ToList();

        Assert.Equal((100, 10), (next.Distinct().Count(), next.Intersect(burst).Count()));
    }
}
