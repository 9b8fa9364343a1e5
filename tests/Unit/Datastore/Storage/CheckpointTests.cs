// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;
using Raft.Node.Ports;
using Raft.Storage.Ordered;

namespace Raft.Storage.Tests;

/// <summary>Tests copies of a store without hard links, and after a cleanup job has deleted RocksDB's logs.</summary>
public sealed class CheckpointTests : IDisposable
{
    private static readonly StoreOptions WithoutLinks = new() { TryLink = static (_, _) => false };
    private static readonly Volume Full = new(TotalBytes: 1 << 30, FreeBytes: (64 << 20) + 1000);

    private readonly TemporaryFolder _folder = new();

    private string Staging => _folder.Sub("staging");

    [Fact]
    public async Task A_snapshot_keeps_its_state_while_the_store_replaces_the_files_that_it_has_yet_to_copy()
    {
        using var resume = new ManualResetEventSlim();
        var measurements = 0;
        using var store = Open("s", WithoutLinks with
        {
            MeasureVolume = path =>
            {
                // The first measurement precedes the copy, and the second follows its first file.
                if (++measurements == 2)
                    resume.Wait(TestContext.Current.CancellationToken);
                return Volume.Of(path);
            },
        });
        await FillAsync(store, version: 1);
        using var snapshot = store.TakeSnapshot();
        await FillAsync(store, version: 2);
        await store.DefragmentAsync();
        var verifying = snapshot.VerifyAsync();
        Assert.False(verifying.IsCompleted);

        resume.Set();
        await verifying;
        using var target = Open("target", new());
        await InstallAsync(snapshot, target);
        AssertVersion(target, 1);
        await store.DefragmentAsync();
        Assert.True(SpinWait.SpinUntil(() => Find("s", "*.sst").Length == 1, TimeSpan.FromSeconds(30)), "Obsolete files remain.");
    }

    [Fact]
    public async Task A_store_is_copied_without_hard_links()
    {
        using var store = Open("s", WithoutLinks);
        await FillAsync(store, version: 1);
        store.CopyTo(_folder.Sub("copy"));

        using var copy = Open("copy", new());
        AssertVersion(copy, 1);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_copy_that_would_take_the_reserve_fails_and_leaves_nothing(int measurementsWithSpace)
    {
        using var store = Open("s", WithoutLinks with { MeasureVolume = path => measurementsWithSpace-- > 0 ? Volume.Of(path) : Full });
        await FillAsync(store, version: 1);

        var error = await Assert.ThrowsAsync<NoSpaceException>(async () =>
        {
            using var snapshot = store.TakeSnapshot();
            await snapshot.VerifyAsync();
        });
        Assert.Contains("no hard links", error.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(Staging));
        await FillAsync(store, version: 2);
        AssertVersion(store, 2);
    }

    [Fact]
    public async Task Hard_links_need_no_space()
    {
        using var store = Open("s", new() { MeasureVolume = static _ => Full });
        await FillAsync(store, version: 1);
        using var snapshot = store.TakeSnapshot();
        using var target = Open("target", new());
        await InstallAsync(snapshot, target);
        AssertVersion(target, 1);
    }

    [Fact]
    public async Task The_logs_of_RocksDB_can_be_deleted_at_any_time()
    {
        for (byte version = 1; version <= 3; version++)
        {
            using (var store = Open("s", new()))
            {
                if (version > 1)
                    AssertVersion(store, (byte)(version - 1));
                Put(store, 0, version);
                Assert.All(Find("s", "*.log"), static log => Assert.Equal(0, new FileInfo(log).Length));
                Assert.NotEmpty(Find("s", "*.log"));
                if (version != 2)
                    DeleteLogs();

                await FillAsync(store, version);
                await store.DefragmentAsync();
                using var snapshot = store.TakeSnapshot();
                using var target = Open($"target-{version}", new());
                await InstallAsync(snapshot, target);
                AssertVersion(target, version);
                Assert.False(store.Damage.IsFound);
            }

            DeleteLogs();
        }

        void DeleteLogs() => Array.ForEach([.. Find("s", "*.log"), .. Find("s", "LOG*")], File.Delete);
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>Writes three keys into three files.</summary>
    private static async Task FillAsync(RocksStore store, byte version)
    {
        for (byte key = 0; key < 3; key++)
        {
            Put(store, key, version);
            await store.FlushAsync();
        }
    }

    private static void Put(RocksStore store, byte key, byte version)
    {
        var batch = new OrderedBatch();
        batch.Put(new[] { key }, CreateValue(version));
        store.Write(batch);
    }

    private static void AssertVersion(RocksStore store, byte version)
    {
        for (byte key = 0; key < 3; key++)
            Assert.Equal(CreateValue(version), store.Get([key]));
    }

    private static byte[] CreateValue(byte version) => [.. Enumerable.Repeat(version, 100_000)];

    private static async Task InstallAsync(IStateSnapshot snapshot, RocksStore target)
    {
        var stop = TestContext.Current.CancellationToken;
        using var received = target.Begin();
        foreach (var (path, length) in snapshot.Files)
        {
            await using var file = snapshot.OpenFile(path);
            Assert.Equal(length, file.Length);
            var content = new byte[length];
            await file.ReadExactlyAsync(content, stop);
            await received.WriteAsync(path, content, stop);
        }

        await received.CompleteAsync(stop);
        target.Install(received);
    }

    private RocksStore Open(string name, StoreOptions options) => RocksStore.Open(_folder.Sub(name), Staging, options);

    private string[] Find(string store, string pattern) => Directory.GetFiles(_folder.Sub(store), pattern, SearchOption.AllDirectories);
}
