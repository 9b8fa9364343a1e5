// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;
using Raft.Storage.Disk;
using Raft.Storage.Ordered;

namespace Raft.Storage.Tests;

public sealed class CompressionTests : IDisposable
{
    private const int Values = 400;
    private const int ValueBytes = 10_000;
    private const int DataBytes = Values * ValueBytes;

    /// <summary>
    /// RocksDB's threads serve all stores of this process. A thread that has just written incompressible values for another test leaves
    /// up to 80 values uncompressed before it tries again.
    /// </summary>
    private const int CompressedBytesMax = (DataBytes / 5) + (80 * ValueBytes);

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Values_that_share_their_text_shrink_on_disk_and_keep_their_size()
    {
        using var store = Open("a");

        await FillAsync(store, sharedBytes: 9_000);

        Assert.InRange(store.DiskBytes, DataBytes / 10, CompressedBytesMax);
        Assert.InRange(store.SizeBytes.Total, DataBytes, DataBytes * 1.02);
        Assert.InRange(store.SizeBytes.InUse, DataBytes, DataBytes * 1.02);
        Assert.Equal(Value(7, 9_000), store.Get(Key(7)));
    }

    [Fact]
    public async Task Incompressible_values_count_no_more_than_their_files()
    {
        using var store = Open("a");

        await FillAsync(store, sharedBytes: 0);

        Assert.InRange(store.SizeBytes.Total, DataBytes, store.DiskBytes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copy_of_a_compressed_store_does_not_expand_when_it_is_merged(bool isFitted)
    {
        using var source = Open("a");
        await FillAsync(source, sharedBytes: 9_000);
        using var store = Open("b", new() { SpaceWait = isFitted ? new SpaceWait(static _ => { }) : null });
        using (var snapshot = source.TakeSnapshot())
        using (var received = store.Begin())
        {
            foreach (var (path, _) in snapshot.Files)
            {
                using var copy = new MemoryStream();
                await using (var file = snapshot.OpenFile(path))
                    await file.CopyToAsync(copy, TestContext.Current.CancellationToken);
                await received.WriteAsync(path, copy.ToArray(), TestContext.Current.CancellationToken);
            }

            await received.CompleteAsync(TestContext.Current.CancellationToken);
            store.Install(received);
        }

        if (isFitted)
            store.Fit(new(FileBytes: 1 << 20, long.MaxValue, MayRunOut: false));
        await store.DefragmentAsync();

        Assert.InRange(store.DiskBytes, 0, CompressedBytesMax);
        Assert.InRange(store.SizeBytes.Total, DataBytes, DataBytes * 1.02);
    }

    private static byte[] Key(int number) => [IOrderedStore.ValueKeyspace, (byte)(number >> 8), (byte)number];

    /// <summary>No value can be compressed without the others.</summary>
    private static byte[] Value(int number, int sharedBytes)
    {
        var value = new byte[ValueBytes];
        new Random(Values).NextBytes(value);
        new Random(number).NextBytes(value.AsSpan(sharedBytes));
        return value;
    }

    private static async Task FillAsync(RocksStore store, int sharedBytes)
    {
        var batch = new OrderedBatch();
        for (var number = 0; number < Values; number++)
            batch.Put(Key(number), Value(number, sharedBytes));
        store.Write(batch);
        await store.DefragmentAsync();
    }

    private RocksStore Open(string name, StoreOptions? options = null) =>
        RocksStore.Open(_folder.Sub(name), _folder.Sub($"{name}-staging"), options ?? new());
}
