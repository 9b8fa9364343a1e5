// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Settings;

namespace Raft.Limits.Tests;

public sealed class MemoryLimitsTests
{
    [Theory]
    [InlineData("536870912", 512L << 20)]
    [InlineData("512Mi", 512L << 20)]
    [InlineData("1.5 GiB", 3L << 29)]
    [InlineData("2g", 2_000_000_000)]
    [InlineData("1e+09", 1_000_000_000)]
    public void Parses_sizes(string text, long bytes) => Assert.Equal(bytes, SettingValues.MemorySize(text));

    [Theory]
    [InlineData(100_000_000)]
    [InlineData(744L << 20)]
    public void Names_the_least_memory_that_allows_a_write(long bytes)
    {
        var total = MemoryLimits.GetTotalForWrite(bytes);
        Assert.Equal((bytes - 1, bytes), (new MemoryLimits(total - 1).WriteBytes, new MemoryLimits(total).WriteBytes));
    }

    [Theory]
    [InlineData("-1")]
    [InlineData("512")]
    [InlineData("much")]
    [InlineData("99999999999999999999G")]
    public void Rejects_invalid_sizes(string text) => Assert.Throws<SettingException>(() => SettingValues.MemorySize(text));

    [Theory]
    [InlineData(128)]
    [InlineData(256)]
    [InlineData(2048)]
    [InlineData(65_536)]
    public void The_heap_and_the_store_fit_into_memory_during_the_largest_write(long mebibytes)
    {
        var memory = new MemoryLimits(mebibytes << 20);
        var used = memory.HeapBytes + memory.BlockCacheBytes + memory.WriteBufferBytes + (memory.WriteBytes * 2 / 3);

        Assert.InRange(used, 0, memory.TotalBytes - (24 << 20));
    }

    [Fact]
    public void Caches_grow_with_a_memory_limit_but_not_with_a_shared_machine()
    {
        var usual = new MemoryLimits(1L << 30).BlockCacheBytes;

        Assert.InRange(new MemoryLimits(8L << 30).BlockCacheBytes, 8 * usual, 9 * usual);
        Assert.Equal(usual, new MemoryLimits(8L << 30, IsDedicated: false).BlockCacheBytes);
    }
}
