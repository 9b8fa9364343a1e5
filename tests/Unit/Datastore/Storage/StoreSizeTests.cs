// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Ordered;

namespace Raft.Storage.Tests;

public class StoreSizeTests
{
    [Fact]
    public void Reads_in_quick_succession_share_one_measurement()
    {
        var size = new StoreSize();
        Assert.Equal(1, size.Get(() => new(1, 1, 1)).Total);
        Assert.Equal(1, size.Get(() => new(2, 2, 2)).Total);
    }

    [Fact]
    public void Does_not_cache_a_measurement_that_was_invalidated_while_in_progress()
    {
        var size = new StoreSize();
        size.Get(() =>
        {
            size.Invalidate();
            return new(1000, 1000, 1000);
        });
        Assert.Equal(1, size.Get(() => new(1, 1, 1)).Total);
    }
}
