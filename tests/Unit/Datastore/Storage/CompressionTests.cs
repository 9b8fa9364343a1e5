// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;
using Raft.Node;
using Raft.Node.Applying;
using Raft.Protocol;
using Raft.Serving;
using Raft.Storage.Disk;
using Raft.Storage.Ordered;

namespace Raft.Storage.Tests;

public sealed class CompressionTests : IDisposable
{
    private const int Values = 400;
    private const int ValueBytes = 10_000;
    private const int DataBytes = Values * ValueBytes;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Values_that_share_their_text_shrink_on_disk_once_compression_starts_and_keep_their_size()
    {
        using var store = Open("a");
        await FillAsync(store, sharedBytes: 9_000);
        var before = store.SizeBytes.Total;
        Assert.False(store.Compresses);
        Assert.InRange(store.DiskBytes, DataBytes, DataBytes * 1.02);

        store.StartCompressing();
        await store.DefragmentAsync();

        Assert.InRange(store.DiskBytes, DataBytes / 10, DataBytes / 5);
        Assert.InRange(store.SizeBytes.Total, DataBytes, before);
        Assert.InRange(store.SizeBytes.InUse, DataBytes, before);
        Assert.Equal(Value(7, 9_000), store.Get(Key(7)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Incompressible_values_count_no_more_than_their_uncompressed_files(bool compresses)
    {
        using var plain = Open("plain");
        using var store = Open("a");
        if (compresses)
            store.StartCompressing();

        await FillAsync(plain, sharedBytes: 0);
        await FillAsync(store, sharedBytes: 0);

        Assert.InRange(store.SizeBytes.Total, DataBytes, plain.DiskBytes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copy_of_a_compressed_store_does_not_expand_when_it_is_merged(bool isFitted)
    {
        using var source = Open("a");
        source.StartCompressing();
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

        Assert.True(store.Compresses);
        Assert.InRange(store.DiskBytes, 0, DataBytes / 5);
        Assert.InRange(store.SizeBytes.Total, DataBytes, DataBytes * 1.02);
    }

    [Theory]
    [InlineData(false, ClusterVersion.Initial)]
    [InlineData(true, ClusterVersion.Compression)]
    public async Task A_restored_cluster_with_compressed_files_starts_at_the_version_that_allows_them(bool compresses, uint version)
    {
        using (var source = Open("a"))
        {
            if (compresses)
                source.StartCompressing();
            InitialState.MarkImported(source);
            await FillAsync(source, sharedBytes: 9_000);
        }

        using var files = Open("a");
        await InitialState.RestoreAsync(files, [new() { ID = 2 }], revisionBump: 0);

        using var store = new ConcurrentStore(files);
        Assert.Equal(version, AppliedRecord.Read(store).ClusterVersion);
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
