// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Ports;
using Raft.Protocol.Etcd;
using Raft.Serving;
using Raft.Storage.Ordered;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Storage.Tests;

public sealed class RangeDeletionTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Locks_and_queues_create_no_range_deletion()
    {
        using var files = Open();
        using var store = new ConcurrentStore(files);
        for (var number = 1; number <= 2_000; number++)
        {
            Apply(store, new LeaseGrantRequest { ID = number, TTL = 60 });
            Apply(store, new PutRequest { Key = Bytes($"lock/{number:x}"), Lease = number });
            Apply(store, new LeaseRevokeRequest { ID = number });
            Apply(store, new PutRequest { Key = Bytes($"queue/{number:d5}") });
            Apply(store, new DeleteRangeRequest { Key = Bytes("queue/"), RangeEnd = Bytes("queue0") });
        }

        await files.FlushAsync();
        Assert.False(files.HasRangeDeletions);
    }

    [Theory]
    [InlineData(1_000, false)]
    [InlineData(1_001, true)]
    public async Task Only_a_large_delete_creates_a_range_deletion(int deleted, bool isRange)
    {
        using var files = Open();
        using var store = new ConcurrentStore(files);
        for (var number = 0; number < deleted; number++)
            Apply(store, new PutRequest { Key = Bytes($"a/{number}") });

        Apply(store, new DeleteRangeRequest { Key = Bytes("a"), RangeEnd = Bytes("b") });

        await files.FlushAsync();
        Assert.Equal(isRange, files.HasRangeDeletions);
    }

    [Fact]
    public async Task Range_deletions_do_not_pile_up_in_the_write_buffer_where_each_slows_down_reads()
    {
        using var files = Open();
        for (var number = 0; number < 1_200; number++)
        {
            var batch = new OrderedBatch();
            batch.DeleteRange(Bytes($"k{number}").Memory, Bytes($"k{number}!").Memory);
            files.Write(batch);
        }

        await Until.TrueAsync("the buffer has been flushed", () => FindFiles("*.sst").Length > 0);
    }

    [Fact]
    public async Task Scans_do_not_keep_skipping_the_keys_that_a_range_hides()
    {
        const int Keys = 50_000;
        using var files = Open();
        var batch = new OrderedBatch();
        for (var number = 0; number < Keys; number++)
            batch.Put(Bytes($"k{number}").Memory, default);
        batch.DeleteRange("k"u8.ToArray(), "l"u8.ToArray());
        files.Write(batch);

        Assert.InRange(Scan(), Keys, Keys + 10); // reading the range itself takes steps too
        await Until.TrueAsync("the keys have been purged", () => Scan() == 0);

        long Scan()
        {
            using var cursor = files.OpenCursor();
            Assert.False(cursor.SeekAtOrAfter("k"u8));
            return cursor.SkippedEntries;
        }
    }

    [Fact]
    public async Task Obsolete_files_wait_for_their_deletion_and_then_disappear()
    {
        using var files = Open();
        files.Fit(new(FileBytes: null, MergeBytes: long.MaxValue, MayRunOut: false, SpreadsDeletions: true));

        // A file waits only briefly, so polling could miss it.
        var isQueued = false;
        using var watcher = new FileSystemWatcher(_folder.Sub("store"), "*.sst.trash") { IncludeSubdirectories = true };
        watcher.Created += (_, _) => Volatile.Write(ref isQueued, true);
        watcher.EnableRaisingEvents = true;
        for (var file = 0; file < 8; file++)
        {
            var batch = new OrderedBatch();
            batch.Put("k"u8.ToArray(), new byte[16 << 20]);
            files.Write(batch);
            await files.FlushAsync();
        }

        await files.DefragmentAsync();
        await Until.TrueAsync("files wait for their deletion", () => Volatile.Read(ref isQueued));
        await Until.TrueAsync("they are gone", () => FindFiles("*.sst*").Length == 1);
    }

    [Fact]
    public void Obsolete_files_that_a_crash_has_left_are_deleted_at_the_next_start()
    {
        Open().Dispose();
        File.WriteAllBytes(Path.Combine(Directory.GetDirectories(_folder.Sub("store")).Single(), "000999.sst.trash"), new byte[100]);

        using var files = Open();

        Assert.Empty(FindFiles("*.trash"));
    }

    private static void Apply(ConcurrentStore store, IMessage request)
    {
        var transaction = store.Begin();
        Assert.Null(transaction.Apply(Command(request)).Error);
        store.Commit(transaction);
    }

    private RocksStore Open() => RocksStore.Open(_folder.Sub("store"), _folder.Sub("staging"), new());

    private string[] FindFiles(string pattern) => Directory.GetFiles(_folder.Sub("store"), pattern, SearchOption.AllDirectories);
}
