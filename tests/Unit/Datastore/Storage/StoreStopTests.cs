// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;
using Raft.Storage.Ordered;

namespace Raft.Storage.Tests;

public sealed class StoreStopTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Canceled_rewrites_end_without_waiting_and_do_not_report_success()
    {
        using var files = Open(new() { OldViewTimeout = TimeSpan.FromDays(1) });
        using var old = files.OpenView();
        Put(files, "a"u8);
        var (rewrite, reclaim) = (files.DefragmentAsync(), files.ReclaimAsync(sweptBytes: 1));

        files.CancelRewrites();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => rewrite);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(files.DefragmentValuesAsync);
        await reclaim; // its failure would stop the member with an error
        Assert.NotNull(files.Get("a"u8));
    }

    [Fact]
    public async Task The_last_flush_does_not_wait_for_merges_that_lack_space()
    {
        using var files = Open(new() { SpaceWait = new(static _ => { }) });
        files.Fit(new(FileBytes: null, MergeBytes: 0, MayRunOut: false));

        // With one more unmerged file, RocksDB throttles the writes, so an ordinary flush would wait.
        for (var file = 0; file < 39; file++)
        {
            Put(files, "a"u8);
            await files.FlushAsync();
        }

        Put(files, "b"u8);
        var before = CountTables();

        await Task.Run(files.FlushLast, TestContext.Current.CancellationToken);

        Assert.Equal(before + 1, CountTables());
    }

    private static void Put(RocksStore files, ReadOnlySpan<byte> key)
    {
        var batch = new OrderedBatch();
        batch.Put(key.ToArray(), default);
        files.Write(batch);
    }

    private int CountTables() => Directory.GetFiles(_folder.Sub("store"), "*.sst", SearchOption.AllDirectories).Length;

    private RocksStore Open(StoreOptions options) => RocksStore.Open(_folder.Sub("store"), _folder.Sub("staging"), options);
}
