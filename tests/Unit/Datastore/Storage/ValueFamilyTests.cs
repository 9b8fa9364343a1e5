// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using System.Runtime.InteropServices;
using Raft.Storage.Ordered;
using Raft.Storage.Rocks;

namespace Raft.Storage.Tests;

public sealed class ValueFamilyTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>A compaction lists the families, waits until it may flush, and then flushes only those that it has listed.</summary>
    [Fact]
    public async Task A_compaction_never_makes_half_of_a_batch_durable()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the test reads the state of threads from /proc");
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

        var compacting = await RunUntilBlockedAsync(() => Assert.True(database.TryCompact(database.DefaultFamily)));
        Assert.False(compacting.IsCompleted);
        var writing = await RunUntilBlockedAsync(
            () => Put(database, "key"u8, database.DefaultFamily, database.CreateValueFamily(settings.Values)));
        ContinueBackgroundWork(handle, ref error);
        await Task.WhenAll(compacting, writing);

        using var durable = RocksDatabase.Open(_folder.Sub("s"), settings.Keys, settings.Values, isReadOnly: true);
        using var first = durable.Get(null, durable.DefaultFamily, "key"u8, fillsCache: true);
        using var second = durable.Get(null, durable.ValueFamily!.Value, "key"u8, fillsCache: true);
        Assert.Equal(first.Exists, second.Exists);
        Assert.Equal(first.Span, second.Span);
    }

    /// <summary>
    /// Runs an action on a thread until it ends or waits. RocksDB does not signal that it waits, so this asks the kernel. A pause of the
    /// runtime also stops this thread, so it cannot last through several polls.
    /// </summary>
    private static async Task<Task> RunUntilBlockedAsync(Action action)
    {
        var status = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = Task.Factory.StartNew(
            () =>
            {
                status.SetResult($"/proc/{new FileInfo("/proc/thread-self").LinkTarget}/stat");
                action();
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var (file, polls) = (await status.Task, 0);
        await Until.TrueAsync("the thread waits or ends", () => running.IsCompleted || (polls = IsAsleep(file) ? polls + 1 : 0) == 3);
        return running;
    }

    private static bool IsAsleep(string statusFile)
    {
        try
        {
            return File.ReadAllText(statusFile).Contains(") S ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false; // The thread has ended.
        }
    }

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
