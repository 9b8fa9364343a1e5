// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Backup;
using Raft.Backup.Bolt;
using Raft.InMemory;
using Raft.KeyValue;
using Raft.Protocol.V1;
using Raft.Server.Commands.Snapshots;

namespace Raft.ServerComponents.Tests;

/// <summary>The status of a file must not depend on whether it is read in memory or through a store on disk.</summary>
public sealed class SnapshotStatusTests : IDisposable
{
    private const long InMemory = long.MaxValue;
    private const long OnDisk = 0;
    private const long Lease = 7;

    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 50)]
    [InlineData(3, 5000)] // several batches of the import
    public async Task Equals_that_of_the_source(int seed, int changes)
    {
        using var source = CreateHistory(new(seed), changes).OpenView();
        var file = Export(source);
        await File.WriteAllBytesAsync(_path, file, TestContext.Current.CancellationToken);
        var keys = source.Range(new() { Key = Bytes("/"), RangeEnd = Bytes("0"), CountOnly = true }).Response!.Count;
        var expected = new SnapshotStatus(source.HashKv(0).Response!.Hash, source.Revision, keys, file.Length);

        Assert.Equal(expected, await SnapshotStatus.ReadAsync(_path, skipHashCheck: false, InMemory));
        Assert.Equal(expected, await SnapshotStatus.ReadAsync(_path, skipHashCheck: false, OnDisk));
    }

    [Fact]
    public async Task A_damaged_file_has_the_same_outcome_in_memory_and_on_disk()
    {
        var random = new Random(4);
        using var source = CreateHistory(random, changes: 20).OpenView();
        var file = Export(source);
        var outcomes = new List<object>();
        for (var page = 1; page < file.Length / 4096; page++)
        {
            var damaged = file.ToArray();
            damaged[(page * 4096) + random.Next(100)] ^= 0x10;
            await File.WriteAllBytesAsync(_path, damaged, TestContext.Current.CancellationToken);

            outcomes.Add(await ReadOutcomeAsync(InMemory));
            Assert.Equal(await ReadOutcomeAsync(OnDisk), outcomes[^1]);
        }

        Assert.Contains(outcomes, outcome => outcome is string);
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static byte[] Export(StoreView view) =>
        [.. EtcdSnapshotExport.ReadChunks(view, static () => { }).SelectMany(static chunk => chunk.Blob)];

    private static KeyValueStore CreateHistory(Random random, int changes)
    {
        var store = new KeyValueStore(new InMemoryOrderedStore());
        Apply(new() { LeaseGrant = new() { ID = Lease, TTL = 60 } });
        Apply(new() { SetQuota = new() { Prefix = Bytes("/"), Keys = 1000 } });
        for (var step = 0; step < changes; step++)
        {
            Apply(CreateChange(random));
            if (step == changes / 4)
                Apply(new() { Compact = new() { Revision = store.Revision } });
        }

        return store;

        void Apply(Command command)
        {
            var transaction = store.Begin();
            Assert.Null(transaction.Apply(command).Error);
            store.Commit(transaction);
        }
    }

    /// <summary>The store keeps the longer values apart from their keys.</summary>
    private static Command CreateChange(Random random)
    {
        var key = Bytes($"/{random.Next(300)}");
        if (random.Next(4) == 0)
            return new() { DeleteRange = new() { Key = key } };

        var value = Bytes(random.GetHexString(random.Next(2000)));
        return new() { Put = new() { Key = key, Value = value, Lease = random.Next(2) * Lease } };
    }

    /// <summary>Returns the status, or the message of the refusal.</summary>
    private async Task<object> ReadOutcomeAsync(long inMemoryBytesMax)
    {
        try
        {
            return await SnapshotStatus.ReadAsync(_path, skipHashCheck: true, inMemoryBytesMax);
        }
        catch (SnapshotException error)
        {
            return error.Message;
        }
    }
}
