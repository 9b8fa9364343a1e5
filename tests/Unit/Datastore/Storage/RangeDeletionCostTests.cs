// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Raft.KeyValue.Ports;
using Raft.Storage.Ordered;
using Raft.Storage.Rocks;

namespace Raft.Storage.Tests;

/// <summary>A range deletion must leave neither its disk space nor slow scans behind.</summary>
public sealed class RangeDeletionCostTests : IDisposable
{
    private const int Keys = 12_000;
    private const int ValueBytes = 2_000;
    private const int HiddenKeys = 50_000;

    /// <summary>The free space is a third of the deleted data.</summary>
    private static readonly StoreFit FullVolume = new(FileBytes: 256 << 10, MergeBytes: Keys * ValueBytes / 6, MayRunOut: false);

    private static readonly StoreFit EmptyVolume = new(FileBytes: null, MergeBytes: long.MaxValue, MayRunOut: false);

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData('k')]
    [InlineData('V')]
    public async Task A_range_that_is_larger_than_the_free_space_returns_its_space(char keyspace)
    {
        using var files = await FillAsync(keyspace);

        var batch = new OrderedBatch();
        batch.DeleteRange(Key(keyspace, Keys / 4), Key(keyspace, Keys / 4 * 3));
        files.Write(batch);

        await AssertHalfIsReclaimedAsync(files, keyspace);
    }

    [Theory]
    [InlineData('k')]
    [InlineData('V')]
    public async Task A_range_that_an_earlier_version_has_written_whole_returns_its_space(char keyspace)
    {
        (await FillAsync(keyspace)).Dispose();
        using (var settings = new RocksSettings(new()))
        using (var budget = new FileBudget(settings.Keys))
        using (var database = RocksDatabase.Open(Directory.GetDirectories(_folder.Sub("store")).Single(), settings.Keys, settings.Values))
        using (var batch = new WriteBatch())
        {
            var family = database.ValueFamily ?? database.DefaultFamily;
            budget.LimitMerges(FullVolume.MergeBytes);
            settings.Shape(database, FullVolume.FileBytes);
            batch.DeleteRange(family, Key(keyspace, Keys / 4), Key(keyspace, Keys / 4 * 3));
            database.Write(batch);
            Assert.False(database.TryCompact(family));
        }

        using var files = Open();
        files.Fit(FullVolume);

        await AssertHalfIsReclaimedAsync(files, keyspace);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Keys_that_an_old_view_has_kept_in_a_file_count_as_work_until_a_merge_removes_them(bool restarts)
    {
        var files = Open();
        files.Fit(EmptyVolume);

        // RocksDB rewrites a file by itself if there is no older one beneath it.
        Write(files, [Key('a', 0), Key('z', 0)], valueBytes: 1);
        await files.DefragmentAsync();
        Write(files, Enumerable.Range(0, HiddenKeys).Select(static number => Key('k', number)), valueBytes: 1);
        using (var old = files.OpenView())
        {
            var batch = new OrderedBatch();
            batch.DeleteRange("k"u8.ToArray(), "l"u8.ToArray());
            files.Write(batch);
            await files.FlushAsync();

            for (var scans = 0; scans < 20; scans++)
                Assert.InRange(Scan(), HiddenKeys / 2, HiddenKeys * 2);
            Assert.NotNull(old.Get(Key('k', 0)));
        }

        if (restarts)
        {
            files.Dispose();
            files = Open();
        }

        using (files)
        {
            await Until.TrueAsync("the keys have been purged", () => Scan() == 0);
            await files.LastPurge;
        }

        long Scan()
        {
            files.Fit(EmptyVolume);
            using var cursor = files.OpenCursor("l"u8.ToArray());
            Assert.False(cursor.SeekAtOrAfter("k"u8));
            return cursor.SkippedEntries;
        }
    }

    [Fact]
    public async Task A_seek_through_many_unmerged_files_counts_no_hidden_keys()
    {
        using var files = Open();
        files.Fit(EmptyVolume with { MergeBytes = 0 });
        var count = new StoreOptions().Level0FilesMin;
        for (var file = 0; file < count; file++)
        {
            Write(files, Enumerable.Range(0, 20_000).Select(number => Key('k', (number * count) + file)), valueBytes: 100);
            await files.FlushAsync();
        }

        using var cursor = files.OpenCursor();
        for (var number = 0; number < 300_000; number += 1_001)
            Assert.True(cursor.SeekAtOrAfter(Key('k', number)) && cursor.MoveNext());

        Assert.Equal(0, cursor.SkippedEntries);
    }

    private static byte[] Key(char keyspace, int number) => Encoding.ASCII.GetBytes($"{keyspace}{number:d8}");

    private static void Write(RocksStore files, IEnumerable<byte[]> keys, int valueBytes)
    {
        var batch = new OrderedBatch();
        var random = new Random(1);
        foreach (var key in keys)
        {
            var value = new byte[valueBytes];
            random.NextBytes(value);
            batch.Put(key, value);
        }

        files.Write(batch);
    }

    private static async Task AssertHalfIsReclaimedAsync(RocksStore files, char keyspace)
    {
        // An automatic merge can hold the space that the rewrite needs, so the member repeats it too.
        await Until.TrueAsync("the rewrite succeeds", async () => await Record.ExceptionAsync(() => files.DefragmentAsync()) is null);

        Assert.InRange(files.DiskBytes, Keys * ValueBytes / 2, Keys * ValueBytes * 6 / 10);
        for (var number = 0; number < Keys; number++)
            Assert.Equal(number is < Keys / 4 or >= Keys / 4 * 3, files.Get(Key(keyspace, number)) is not null);
    }

    private async Task<RocksStore> FillAsync(char keyspace)
    {
        var files = Open();
        Write(files, [Key(keyspace, 0)], ValueBytes); // the fit applies only to existing families
        files.Fit(FullVolume with { MergeBytes = long.MaxValue });
        foreach (var part in Enumerable.Range(0, Keys).Chunk(1_000))
            Write(files, part.Select(number => Key(keyspace, number)), ValueBytes);
        await files.DefragmentAsync();
        files.Fit(FullVolume);
        return files;
    }

    private RocksStore Open() =>
        RocksStore.Open(_folder.Sub("store"), _folder.Sub("staging"), new() { SpaceWait = new(static _ => { }) });
}
