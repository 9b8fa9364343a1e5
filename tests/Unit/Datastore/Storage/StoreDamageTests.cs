// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Raft.KeyValue.Ports;
using Raft.Processes;
using Raft.Protocol;
using Raft.Serving;
using Raft.Storage.Ordered;

namespace Raft.Storage.Tests;

public sealed class StoreDamageTests : IDisposable
{
    /// <summary>The table's version precedes the magic number at the end of a file.</summary>
    private const int VersionFromEnd = 12;

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static TheoryData<string, string> Operations => new MatrixTheoryData<string, string>(["read", "merge", "snapshot"], ["k", "V"]);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Operations))]
    public async Task Every_operation_that_meets_damage_records_it_across_restarts(string operation, string keyspace)
    {
        using (var store = await FillAsync("s"))
        {
            StoreFiles.Damage(_folder.Sub("s"), Encoding.ASCII.GetBytes($"<{keyspace}50>"));

            var error = await Assert.ThrowsAsync<StoreException>(async () =>
            {
                using var snapshot = store.TakeSnapshot();
                await (operation switch
                {
                    "read" => Task.FromResult(store.Get(Encoding.ASCII.GetBytes($"{keyspace}50"))),
                    "merge" => store.DefragmentAsync(),
                    _ => snapshot.VerifyAsync(),
                });
            });

            Assert.True(DataDamage.IsReportedBy(error));
            Assert.True(store.Damage.IsFound);
        }

        using var reopened = Open("s");
        Assert.True(reopened.Damage.IsFound);
    }

    [Theory]
    [InlineData("a small value", 300)]
    [InlineData("a small value in the history", 300)]
    [InlineData("a large value", 100_000)]
    public async Task A_hash_finds_a_flipped_bit_in_a_value_that_is_cached(string damaged, int bytes)
    {
        using var files = Open("s");
        using var store = new ConcurrentStore(files, sizes: new() { RecentHistoryBytes = 1 << 20 });
        var value = new byte[bytes];
        new Random(1).NextBytes(value);
        "<damaged>"u8.CopyTo(value.AsSpan(^9)); // the start of a large value goes into the dictionary of its file
        var key = ByteString.CopyFromUtf8("key");
        var transaction = store.Begin();
        transaction.UpgradeFormat(ClusterVersion.Latest);
        transaction.Apply(new() { Put = new() { Key = key, Value = ByteString.CopyFrom(value) } });
        if (damaged.EndsWith("history", StringComparison.Ordinal))
            transaction.Apply(new() { Put = new() { Key = key } });
        store.Commit(transaction);
        await files.FlushAsync();
        using var view = store.OpenView();
        view.HashKv(0);
        Assert.Equal(value, view.Range(new() { Key = key, Revision = 2 }).Response!.Kvs[0].Value);

        StoreFiles.Damage(_folder.Sub("s"), "<damaged>"u8);

        Assert.Throws<StoreException>(() => view.HashKv(0));
        Assert.True(files.Damage.IsFound);
    }

    [Fact]
    public async Task A_receiver_rejects_a_damaged_snapshot_and_is_not_damaged_itself()
    {
        using var sender = await FillAsync("sender");
        using var receiver = await FillAsync("receiver");
        StoreFiles.Damage(_folder.Sub("sender"), "<V50>"u8);
        using var snapshot = sender.TakeSnapshot();
        using var received = receiver.Begin();
        foreach (var (path, length) in snapshot.Files)
        {
            await using var file = snapshot.OpenFile(path);
            var content = new byte[length];
            await file.ReadExactlyAsync(content, Stop);
            await received.WriteAsync(path, content, Stop);
        }

        await Assert.ThrowsAsync<InvalidDataException>(() => received.CompleteAsync(Stop).AsTask());

        Assert.Throws<InvalidOperationException>(() => receiver.Install(received));
        Assert.False(receiver.Damage.IsFound);
    }

    [Fact]
    public async Task A_restart_clears_the_damage_if_all_files_are_intact_again()
    {
        using (var store = await FillAsync("s"))
        {
            StoreFiles.Damage(_folder.Sub("s"), "<V50>"u8);
            Assert.Throws<StoreException>(() => store.Get("V50"u8));
            StoreFiles.Damage(_folder.Sub("s"), "|V50>"u8); // flips the same bit back
        }

        using var reopened = Open("s");
        Assert.False(reopened.Damage.IsFound);
    }

    /// <summary>RocksDB raises its default table format from time to time, which would prevent a rollback.</summary>
    [Fact]
    public async Task Writes_table_format_5_and_does_not_mistake_a_newer_one_for_damage()
    {
        (await FillAsync("s")).Dispose();
        var files = StoreFiles.List(_folder.Sub("s"));
        Assert.Equal([5, 5], files.Select(file => BinaryPrimitives.ReadInt32LittleEndian(File.ReadAllBytes(file).AsSpan(^VersionFromEnd))));

        StoreFiles.FlipBit(files[0], new FileInfo(files[0]).Length - VersionFromEnd);

        Assert.Throws<NewerDataException>(() => Open("s"));
    }

    private RocksStore Open(string name) => RocksStore.Open(_folder.Sub(name), _folder.Sub($"{name}-staging"), new());

    private async Task<RocksStore> FillAsync(string name)
    {
        var (store, batch, random) = (Open(name), new OrderedBatch(), new Random(1));
        foreach (var key in Enumerable.Range(10, 90).SelectMany(number => new[] { $"k{number}", $"V{number}" }))
        {
            // A value that cannot be compressed appears in the file as it is.
            var value = new byte[10_000];
            random.NextBytes(value);
            Encoding.ASCII.GetBytes($"<{key}>", value);
            batch.Put(Encoding.ASCII.GetBytes(key), value);
        }

        store.Write(batch);
        await store.FlushAsync();
        return store;
    }
}
