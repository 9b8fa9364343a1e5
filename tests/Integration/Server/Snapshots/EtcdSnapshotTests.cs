// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Backup;
using Raft.Backup.Bolt;
using Raft.InMemory;
using Raft.KeyValue;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Storage.Ordered;

namespace Raft.Server.Tests.Snapshots;

/// <summary>
/// Exchanges snapshots between the state machine and a real etcd. <see cref="MigrationGuideTests"/> covers the command-line tools.
/// </summary>
[Trait("Needs", "programs")]
public sealed class EtcdSnapshotTests : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-server-tests-");
    private readonly KeyValueStore _store = new(new InMemoryOrderedStore());
    private readonly EtcdInstance _etcd = new();
    private RocksStore? _imported;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, Backups.BackupClient.IsFullSize ? 200 : 6)];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Snapshot => Path.Combine(_folder.FullName, "snapshot.db");

    public async ValueTask DisposeAsync()
    {
        await _etcd.DisposeAsync();
        _imported?.Dispose();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("Scenario", "RoundTrip")]
    public async Task History_survives_a_round_trip_through_etcd(int seed)
    {
        var history = new RandomHistory(seed);
        for (var i = 0; i < history.Length; i++)
            Apply(_store, history.Next(_store.Revision, _store.CompactedRevision));

        await ExportAsync();
        await _etcd.AssertEqualAsync(_store);
        await ContinueAsync(history, _store, commands: seed % 2 * 30);

        await AssertSameAsync(await ImportAsync());
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("Scenario", "R4")]
    public async Task Imports_an_etcd_snapshot_and_rejects_damaged_copies(int seed)
    {
        var history = new RandomHistory(seed);
        await _etcd.StartAsync();
        await ContinueAsync(history, _store, history.Length);

        var imported = await ImportAsync();
        await AssertSameAsync(imported);
        await ContinueAsync(history, imported, commands: 20);
        await _etcd.AssertEqualAsync(imported);

        var (bytes, random) = (await File.ReadAllBytesAsync(Snapshot, Stop), new Random(seed));
        var truncated = bytes[..random.Next(bytes.Length)];
        bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
        foreach (var damaged in new[] { truncated, bytes })
        {
            await File.WriteAllBytesAsync(Snapshot, damaged, Stop);
            await Assert.ThrowsAsync<SnapshotException>(() => SnapshotFile.OpenAsync(Snapshot, skipHashCheck: false));
        }
    }

    [Fact]
    public async Task Etcd_can_rebalance_an_exported_tree_with_three_levels()
    {
        for (var i = 0; i < 260; i++)
        {
            var value = ByteString.CopyFrom(new byte[i == 100 ? 1_400_000 : 33_000]); // two for each leaf
            Apply(_store, new() { Put = new() { Key = ByteString.CopyFrom((byte)(i % 3)), Value = value } });
        }

        await ExportAsync();
        await _etcd.AssertEqualAsync(_store);
        var compact = new Command { Compact = new() { Revision = _store.Revision, Physical = true } };
        Apply(_store, compact);
        await _etcd.ApplyAsync(compact);

        await AssertSameAsync(await ImportAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Keeps_a_revision_that_was_raised_without_a_write(bool isRaisedByEtcd)
    {
        var raise = new Command { RaiseRevision = new() { Revision = 1002 } };
        Apply(_store, new() { Put = new PutRequest { Key = ByteString.CopyFromUtf8("a") } });
        if (!isRaisedByEtcd)
            Apply(_store, raise);

        await ExportAsync(isRaisedByEtcd ? ["--bump-revision=1000", "--mark-compacted"] : []);

        Apply(_store, raise);
        await AssertSameAsync(await ImportAsync());
    }

    /// <summary>Applies a command and one small compaction step, so that exports also encounter unfinished compactions.</summary>
    private static void Apply(KeyValueStore store, Command command)
    {
        var transaction = store.Begin();
        Assert.Null(transaction.Apply(command).Error);
        store.Commit(transaction);
        store.CompactStep(5);
    }

    private async Task ContinueAsync(RandomHistory history, KeyValueStore store, int commands)
    {
        for (var i = 0; i < commands; i++)
        {
            var command = history.Next(store.Revision, store.CompactedRevision);
            Apply(store, command);
            await _etcd.ApplyAsync(command);
        }
    }

    private async Task ExportAsync(params string[] restoreFlags)
    {
        using var view = _store.OpenView();
        foreach (var chunk in EtcdSnapshotExport.ReadChunks(view, Stop.ThrowIfCancellationRequested))
            await File.AppendAllBytesAsync(Snapshot, chunk.Blob.Memory, Stop);
        await _etcd.RestoreAsync(Snapshot, restoreFlags);
        await _etcd.StartAsync();
    }

    private async Task<KeyValueStore> ImportAsync()
    {
        await _etcd.SaveAsync(Snapshot);
        _imported = RocksStore.Open(_folder.CreateSubdirectory("store").FullName, _folder.CreateSubdirectory("staging").FullName, new());
        using var file = await SnapshotFile.OpenAsync(Snapshot, skipHashCheck: false);
        await file.LoadAsync(_imported, Stop);
        return new KeyValueStore(_imported);
    }

    private async Task AssertSameAsync(KeyValueStore imported)
    {
        await _etcd.AssertEqualAsync(imported);
        using StoreView expected = _store.OpenView(), actual = imported.OpenView();
        Assert.Equal(expected.HashKv(0).Response, actual.HashKv(0).Response);
    }
}
