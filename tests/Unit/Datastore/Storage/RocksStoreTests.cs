// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.KeyValue.Ports;
using Raft.Node.Ports;
using Raft.Processes;
using Raft.Storage.Ordered;

namespace Raft.Storage.Tests;

public sealed class RocksStoreTests : OrderedStoreContract, IDisposable
{
    private static readonly StoreOptions Options = new() { WriteBufferBytes = 1024 * 1024, BlockCacheBytes = 4 * 1024 * 1024 };

    private readonly TemporaryFolder _folder = new();
    private int _stores;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    protected override IOrderedStore Create() => Open($"store-{_stores++}");

    [Fact]
    public async Task Flushed_writes_survive_a_restart()
    {
        var store = Open("s");
        Write(store, batch => batch.Put(B("a"), B("1")));
        await store.FlushAsync();
        store.Dispose();
        using var again = Open("s");
        Assert.Equal(B("1"), again.Get(B("a")));
    }

    [Fact]
    public async Task Installing_a_snapshot_replaces_the_store_contents()
    {
        using var source = Open("source");
        Write(source, batch =>
        {
            for (var i = 0; i < 5000; i++)
            {
                batch.Put(B($"key-{i:d5}"), B($"value-{i}"));
            }
        });
        var snapshot = source.TakeSnapshot();
        Write(source, batch => batch.Delete(B("key-00000")));

        using var target = Open("target");
        Write(target, batch => batch.Put(B("other"), B("1")));
        using var oldView = target.OpenView();
        await InstallAsync(snapshot, target);
        snapshot.Dispose();

        Assert.Null(target.Get(B("other")));
        Assert.Equal(5000, Keys(target).Count);
        Assert.Equal(B("1"), oldView.Get(B("other")));
        Assert.Equal(2, Generations("target").Length);
        oldView.Dispose();
        Assert.Single(Generations("target"));

        Write(target, batch => batch.Put(B("more"), B("2")));
        target.Dispose();
        using var again = Open("target");
        Assert.Equal(5001, Keys(again).Count);
        Assert.Empty(Directory.EnumerateFileSystemEntries(_folder.Sub("staging")));
    }

    [Fact]
    public async Task A_replaced_store_that_cannot_be_deleted_yet_is_deleted_later()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "mounting a file system needs root");
        using var source = Open("source");
        Write(source, batch => batch.Put(B("a"), B("1")));
        using var snapshot = source.TakeSnapshot();
        using var target = Open("target");
        var busy = Directory.CreateDirectory(Path.Combine(Generations("target").Single(), "busy"));
        await RunShellAsync($"mount -t tmpfs tmpfs '{busy}'");
        try
        {
            await InstallAsync(snapshot, target);

            Assert.Equal(B("1"), target.Get(B("a")));
            Assert.Equal(2, Generations("target").Length);
        }
        finally
        {
            await RunShellAsync($"umount '{_folder.Sub("target")}'/*/busy");
        }

        await Until.TrueAsync("the space has returned", () => Generations("target").Length == 1);

        static async Task RunShellAsync(string command)
        {
            await using var shell = ChildProcess.Start("sh", ["-c", command]);
            Assert.True(await shell.WaitForExitAsync() == 0, shell.Output);
        }
    }

    [Fact]
    public async Task An_interrupted_installation_is_cleaned_up_on_the_next_start()
    {
        var store = Open("s");
        Write(store, batch => batch.Put(B("a"), B("1")));
        await store.FlushAsync();
        store.Dispose();
        var staged = Directory.CreateDirectory(Path.Combine(_folder.Sub("s"), "generation-0000000000000002"));
        await File.WriteAllTextAsync(Path.Combine(staged.FullName, "CURRENT"), "incomplete", Stop);
        using var again = Open("s");
        Assert.Equal(B("1"), again.Get(B("a")));
        Assert.Single(Generations("s"));
    }

    [Fact]
    public async Task Rejects_a_snapshot_that_is_not_a_database_and_keeps_the_existing_data()
    {
        using var store = Open("s");
        Write(store, batch => batch.Put(B("a"), B("1")));
        using var received = store.Begin();
        await received.WriteAsync("CURRENT", B("MANIFEST-000005\n"), Stop);
        await received.WriteAsync("MANIFEST-000005", B("garbage"), Stop);
        await Assert.ThrowsAsync<InvalidDataException>(() => received.CompleteAsync(Stop).AsTask());
        Assert.Equal(B("1"), store.Get(B("a")));
        Assert.Single(Generations("s"));
    }

    [Theory]
    [InlineData("../escape")]
    [InlineData("/etc/passwd")]
    [InlineData("a/b")]
    [InlineData("..")]
    [InlineData("")]
    [InlineData("nul\0")]
    public async Task Rejects_unsafe_snapshot_file_names(string name)
    {
        using var store = Open("s");
        using var received = store.Begin();
        await Assert.ThrowsAsync<InvalidDataException>(async () => await received.WriteAsync(name, B("x"), Stop));
    }

    [Fact]
    public async Task Disposing_an_incomplete_snapshot_deletes_its_files()
    {
        using var store = Open("s");
        var received = store.Begin();
        await received.WriteAsync("1.sst", B("x"), Stop);
        received.Dispose();
        store.TakeSnapshot().Dispose();
        Assert.Empty(Directory.EnumerateFileSystemEntries(_folder.Sub("staging")));
    }

    [Fact]
    public void The_error_for_a_damaged_store_contains_its_path()
    {
        Open("s").Dispose();
        var manifest = Directory.EnumerateFiles(Generations("s")[0], "MANIFEST-*").Single();
        File.WriteAllText(manifest, "garbage");
        var error = Assert.Throws<StoreException>(() => Open("s"));
        Assert.Contains(_folder.Path, error.Message, StringComparison.Ordinal);
        Assert.True(DataDamage.IsReportedBy(error));
    }

    [Fact]
    public void The_error_for_a_store_in_use_does_not_report_damage()
    {
        using var holder = Open("s");
        var error = Assert.Throws<StoreException>(() => Open("s"));
        Assert.Contains("in use by another process", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("damaged", error.Message, StringComparison.Ordinal);
        Assert.False(DataDamage.IsReportedBy(error));
    }

    [Fact]
    public async Task Defragmentation_reclaims_the_space_used_by_deleted_data()
    {
        using var store = Open("s");
        var random = new Random(1);
        for (var i = 0; i < 200; i++)
        {
            var value = new byte[20_000];
            random.NextBytes(value);
            Write(store, batch => batch.Put(B(i.ToString("d5", CultureInfo.InvariantCulture)), value));
        }

        await store.FlushAsync();
        var full = store.SizeBytes.Total;
        Assert.InRange(full, 3_900_000, 8_000_000);
        Write(store, batch => Enumerable.Range(0, 200).ToList().ForEach(i => batch.Delete(B($"{i:d5}"))));
        await store.DefragmentAsync();
        Assert.True(SpinWait.SpinUntil(() => store.SizeBytes.Total < 100_000, TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public async Task Defragmentation_waits_for_a_view_that_retains_deleted_data()
    {
        using var store = RocksStore.Open(_folder.Sub("s"), _folder.Sub("staging"), new() { OldViewTimeout = TimeSpan.FromMinutes(1) });
        using var old = DeleteValueWhileViewIsOpen(store);
        using var current = store.OpenView();

        var defragmenting = store.DefragmentAsync();
        Assert.NotSame(defragmenting, await Task.WhenAny(defragmenting, Task.Delay(200, Stop)));
        old.Dispose();

        Assert.True(await defragmenting);
        Assert.InRange(store.SizeBytes.Total, 0, 100_000);
    }

    [Fact]
    public async Task Defragmentation_reclaims_the_space_that_a_long_lived_view_retained_during_the_previous_defragmentation()
    {
        using var store = RocksStore.Open(_folder.Sub("s"), _folder.Sub("staging"), new() { OldViewTimeout = TimeSpan.Zero });
        using (var old = DeleteValueWhileViewIsOpen(store))
        {
            Assert.False(await store.DefragmentAsync());
            Assert.NotNull(old.Get(B("a")));
        }

        await store.DefragmentAsync();

        Assert.InRange(store.SizeBytes.Total, 0, 100_000);
    }

    /// <summary>If the deleted entries remained, each later scan of the range would have to skip all of them.</summary>
    [Fact]
    public void Purges_large_numbers_of_deleted_entries_automatically()
    {
        using var store = Open("s");
        const int Count = 60_000;
        Write(store, batch => { for (var i = 0; i < Count; i++) batch.Put(B($"{i:d5}"), B("value")); });
        Write(store, batch => { for (var i = 0; i < Count - 10_000; i++) batch.Delete(B($"{i:d5}")); });
        Assert.Equal(Count - 10_000, SkippedEntries());

        Write(store, batch => { for (var i = Count - 10_000; i < Count; i++) batch.Delete(B($"{i:d5}")); });
        Assert.True(SpinWait.SpinUntil(() => SkippedEntries() < 100, TimeSpan.FromSeconds(30)));

        long SkippedEntries()
        {
            using var cursor = store.OpenCursor();
            cursor.SeekAtOrAfter([]);
            return cursor.SkippedEntries;
        }
    }

    [Fact]
    public void A_bounded_cursor_does_not_iterate_over_deleted_entries_beyond_its_bound()
    {
        using var store = Open("s");
        Write(store, batch => batch.Put(B("a"), B("value")));
        Write(store, batch => { for (var i = 0; i < 1000; i++) batch.Delete(B($"b{i}")); });
        using var view = store.OpenView();
        Write(store, batch => batch.Delete(B("a")));

        using var cursor = view.OpenCursor(B("b"));
        Assert.True(cursor.SeekAtOrAfter([]));
        Assert.False(cursor.MoveNext());
        Assert.Equal(0, cursor.SkippedEntries);
    }

    [Fact]
    public async Task Compressible_values_count_towards_the_size_in_full()
    {
        using var store = Open("s");
        Write(store, batch => batch.Put(B("b"), new byte[1 << 20]));
        await store.FlushAsync();

        // A file with an overlapping key range makes the defragmentation rewrite the value.
        Write(store, batch =>
        {
            batch.Put(B("a"), B(""));
            batch.Put(B("c"), B(""));
        });

        await store.DefragmentAsync();

        Assert.InRange(store.SizeBytes.Total, 1 << 20, 2 << 20);
    }

    [Fact]
    public async Task A_lookup_among_long_keys_loads_only_a_part_of_the_index()
    {
        var options = new StoreOptions { BlockCacheBytes = 1 << 20 };
        using var store = RocksStore.Open(_folder.Sub("s"), _folder.Sub("staging"), options);
        static byte[] Key(int number) => B($"{number:d4}".PadLeft(8192, 'k'));
        for (var file = 0; file < 2; file++)
        {
            Write(store, batch => { for (var i = 0; i < 1000; i++) batch.Put(Key(i), B("value")); });
            await store.FlushAsync();
        }

        await store.DefragmentAsync();
        var before = BytesRead();

        Assert.NotNull(store.Get(Key(500)));

        Assert.InRange(BytesRead() - before, 8192, 1 << 20);
    }

    [Fact]
    public async Task Lookups_reopen_no_file_while_the_store_is_well_below_its_limit_of_open_files()
    {
        using var store = RocksStore.Open(_folder.Sub("s"), _folder.Sub("staging"), Options with { OpenFilesMax = 390 });
        byte[][] keys = [.. Enumerable.Range(0, 256).Select(static i => B($"V{i:d3}"))];
        foreach (var key in keys)
        {
            Write(store, batch => batch.Put(key, new byte[1000]));
            await store.FlushAsync();
        }

        Assert.All(keys, key => Assert.NotNull(store.Get(key))); // caches the blocks

        // Files would be reopened in every round, whereas the runtime reads on this thread only now and then.
        var rounds = Enumerable.Range(0, 3).Select(_ =>
        {
            var before = BytesRead();
            Assert.All(keys, key => Assert.NotNull(store.Get(key)));
            return BytesRead() - before;
        });

        Assert.InRange(rounds.Min(), 0, 200); // the counter includes its own file
    }

    [Fact]
    public async Task Merges_the_many_small_files_of_rare_large_values()
    {
        using var store = Open("s");
        for (var i = 0; i < 300; i++)
        {
            Write(store, batch => batch.Put(B($"V{i:d3}"), new byte[1000]));
            await store.FlushAsync();
        }

        Assert.True(store.HasManySmallFiles);
        await store.DefragmentValuesAsync();

        Assert.True(SpinWait.SpinUntil(() => Directory.GetFiles(_folder.Path, "*.sst", SearchOption.AllDirectories).Length < 10, 30_000));
        Assert.All(Enumerable.Range(0, 300), i => Assert.NotNull(store.Get(B($"V{i:d3}"))));
    }

    [Fact]
    public void Using_a_disposed_or_unpositioned_cursor_throws()
    {
        using var store = Open("s");
        var cursor = store.OpenCursor();
        Assert.Throws<InvalidOperationException>(() => cursor.Key.Length);
        Assert.Throws<InvalidOperationException>(() => cursor.MoveNext());
        cursor.Dispose();
        cursor.Dispose();
        Assert.ThrowsAny<InvalidOperationException>(() => cursor.SeekAtOrAfter([]));
    }

    [Fact]
    public async Task A_store_without_its_CURRENT_file_is_recreated_only_if_it_has_no_data()
    {
        var current = Path.Combine(_folder.Sub("s"), "CURRENT");
        Open("s").Dispose();
        File.Delete(current);
        using (var store = Open("s"))
        {
            Write(store, batch => batch.Put(B("a"), B("1")));
            await store.FlushAsync();
        }

        File.Move(current, current + ".moved");
        Assert.Contains(current, Assert.Throws<DataDirectoryException>(() => Open("s")).Message, StringComparison.Ordinal);

        File.Move(current + ".moved", current);
        using var again = Open("s");
        Assert.Equal(B("1"), again.Get(B("a")));
    }

    public void Dispose() => _folder.Dispose();

    private static async Task InstallAsync(IStateSnapshot snapshot, RocksStore target)
    {
        using var received = target.Begin();
        var buffer = new byte[1000];
        foreach (var (path, length) in snapshot.Files)
        {
            await using var file = snapshot.OpenFile(path);
            Assert.Equal(length, file.Length);
            for (int read; (read = await file.ReadAsync(buffer, Stop)) > 0;)
            {
                await received.WriteAsync(path, buffer.AsMemory(0, read), Stop);
            }
        }

        await received.CompleteAsync(Stop);
        target.Install(received);
    }

    private static IOrderedReader DeleteValueWhileViewIsOpen(RocksStore store)
    {
        Write(store, batch => batch.Put(B("a"), new byte[1 << 20]));
        var view = store.OpenView();
        Write(store, batch => batch.Delete(B("a")));
        return view;
    }

    private static long BytesRead() => long.Parse(File.ReadLines("/proc/thread-self/io").First().Split(' ')[1], null);

    private RocksStore Open(string name) => RocksStore.Open(_folder.Sub(name), _folder.Sub("staging"), Options);

    private string[] Generations(string name) => Directory.GetDirectories(_folder.Sub(name), "generation-*");
}
