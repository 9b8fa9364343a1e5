// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using System.Runtime.InteropServices;
using Raft.Storage.Ordered;
using Raft.Storage.Rocks;

namespace Raft.Storage.Tests;

public sealed class ValueFamilyTests : IDisposable
{
    /// <summary>RocksDB does not signal that it is waiting. If this time is too short, the test can only miss the defect.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromMilliseconds(300);

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>A compaction lists the families, waits until it may flush, and then flushes only those that it has listed.</summary>
    [Fact]
    public async Task A_compaction_never_makes_half_of_a_batch_durable()
    {
        using var settings = new RocksSettings(new());
        settings.SetCreate(true);
        using var database = RocksDatabase.Open(_folder.Sub("s"), settings.Keys, settings.Values);
        var handle = (nint)typeof(RocksDatabase).GetField("_handle", BindingFlags.NonPublic | BindingFlags.Instance)!.GetValue(database)!;
        nint error = 0;
        PauseBackgroundWork(handle, ref error);
        for (var buffer = 0; buffer < 3; buffer++)
        {
            Put(database, [(byte)buffer], database.DefaultFamily);
            if (buffer < 2)
                database.StartFlush();
        }

        var compacting = OnThread(() => Assert.True(database.TryCompact(database.DefaultFamily)));
        await Task.WhenAny(compacting, Task.Delay(Settling, TestContext.Current.CancellationToken));
        var writing = OnThread(() => Put(database, "key"u8, database.DefaultFamily, database.CreateValueFamily(settings.Values)));
        await Task.WhenAny(writing, Task.Delay(Settling, TestContext.Current.CancellationToken));
        ContinueBackgroundWork(handle, ref error);
        await Task.WhenAll(compacting, writing);

        using var durable = RocksDatabase.Open(_folder.Sub("s"), settings.Keys, settings.Values, isReadOnly: true);
        Assert.Equal(durable.Get(null, durable.DefaultFamily, "key"u8), durable.Get(null, durable.ValueFamily!.Value, "key"u8));
    }

    private static Task OnThread(Action action) =>
        Task.Factory.StartNew(action, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static void Put(RocksDatabase database, ReadOnlySpan<byte> key, params nint[] families)
    {
        using var batch = new WriteBatch();
        foreach (var family in families)
            batch.Put(family, key, "value"u8);
        database.Write(batch);
    }

    [DllImport("rocksdb", EntryPoint = "rocksdb_pause_background_work")]
    private static extern void PauseBackgroundWork(nint database, ref nint error);

    [DllImport("rocksdb", EntryPoint = "rocksdb_continue_background_work")]
    private static extern void ContinueBackgroundWork(nint database, ref nint error);
}
