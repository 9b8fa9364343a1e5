// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using System.Text;
using Raft.Consensus;
using Raft.KeyValue.Ports;
using Raft.Storage.Log;
using Raft.Storage.Ordered;

namespace Raft.Storage.Tests;

/// <summary>
/// Kills processes with SIGKILL while they write, and checks their data. The test executable starts itself as the writer; an environment
/// variable selects what it writes.
/// </summary>
[Trait("Starts", "processes")]
[Collection("Locked files")] // a child process holds the file locks of its parent between fork and exec
public sealed class CrashTests : IDisposable
{
    private const string RoleVariable = "RAFT_STORAGE_TEST_WRITER";
    private const int Kills = 8;

    private static readonly StoreOptions Store = new() { WriteBufferBytes = 64 * 1024, BlockCacheBytes = 1024 * 1024 };
    private static readonly LogOptions Log = new() { SegmentBytes = 256 * 1024 };
    private static readonly LogIdentity Identity = new(1, new(1));

    private readonly TemporaryFolder _folder = new();

    [Fact]
    public async Task After_each_kill_the_store_contains_a_prefix_of_the_batches()
    {
        _folder.Sub("store");
        long before = 0;
        var model = new SortedDictionary<string, string>(StringComparer.Ordinal);
        for (var kill = 0; kill < Kills; kill++)
        {
            await KillAfterLinesAsync("store", 50 + (kill * 40));
            using var store = OpenStore(_folder.Path);
            var applied = Applied(store);
            Assert.True(applied >= before, "durable batches are missing");
            for (var number = before + 1; number <= applied; number++)
            {
                ApplyTo(model, number);
            }

            Assert.Equal(model, Content(store));
            Assert.Equal(applied > 0, store.Get(Bytes($"V{applied}")) is not null); // both column families end with the same batch
            Assert.Null(store.Get(Bytes($"V{applied + 1}")));
            before = applied;
        }

        Assert.True(before > 0, "no batch was flushed, so the test is inconclusive");
    }

    [Fact]
    public async Task After_each_kill_the_log_contains_all_acknowledged_entries()
    {
        SegmentedLog.Create(new Disk.RealDisk(_folder.Sub("log")), Log, Identity);
        for (var kill = 0; kill < Kills; kill++)
        {
            var acknowledged = await KillAfterLinesAsync("log", 20 + (kill * 15));
            var (log, recovered) = SegmentedLog.Open(new Disk.RealDisk(_folder.Sub("log")), Log, Identity);
            log.Dispose();
            Assert.True(
                recovered.Entries.Count >= acknowledged, $"{acknowledged} entries were acknowledged, {recovered.Entries.Count} recovered");
            Assert.All(recovered.Entries, (entry, i) => Assert.Equal((ulong)i + 1, entry.Id.Index.Value));
        }
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>Writes until the process is killed, if this process was started as a writer. Returns immediately otherwise.</summary>
    internal static void RunWriterIfRequested()
    {
        if (Environment.GetEnvironmentVariable(RoleVariable)?.Split(':', 2) is not [var role, var path])
        {
            return;
        }

        if (role == "store")
        {
            WriteToStore(path);
        }
        else
        {
            WriteToLog(path);
        }
    }

    private static void WriteToStore(string path)
    {
        using var store = OpenStore(path);
        for (var number = Applied(store) + 1; ; number++)
        {
            var batch = new OrderedBatch();
            foreach (var (key, value) in Changes(number))
            {
                if (value is null)
                {
                    batch.Delete(Bytes(key));
                }
                else
                {
                    batch.Put(Bytes(key), Bytes(value));
                }
            }

            batch.Put(Bytes("applied"), Bytes(number.ToString(CultureInfo.InvariantCulture)));
            batch.Put(Bytes($"V{number}"), new byte[1000]);
            store.Write(batch);
            if (number % 97 == 0)
            {
                store.FlushAsync().Wait();
            }

            Console.WriteLine(number);
        }
    }

    private static void WriteToLog(string path)
    {
        var (log, recovered) = WriteAheadLog.Open(new Disk.RealDisk(Path.Combine(path, "log")), Log, Identity);
        using var capacity = new SemaphoreSlim(20);
        for (var index = recovered.Base.Index.Value + (ulong)recovered.Entries.Count + 1; ; index++)
        {
            capacity.Wait();
            var entry = new LogEntry(new(new(1), new(index)), EntryKind.Command, new byte[500]);
            log.Append(new(index, null, [entry], null), (write, error) =>
            {
                Console.WriteLine(error is null ? write.Sequence : throw error);
                capacity.Release();
            });
        }
    }

    /// <summary>
    /// Starts a writer, kills it after it has printed the given number of lines, and returns the last number that it printed.
    /// </summary>
    private async Task<long> KillAfterLinesAsync(string role, int lines)
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!) { RedirectStandardOutput = true };
        if (Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet")
        {
            start.ArgumentList.Add(typeof(CrashTests).Assembly.Location);
        }

        start.Environment[RoleVariable] = $"{role}:{_folder.Path}";
        using var writer = Process.Start(start)!;
        try
        {
            long last = 0;
            for (var line = 0; line < lines; line++)
            {
                var text = await writer.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken);
                last = long.Parse(text ?? throw new InvalidOperationException("The writer has exited."), CultureInfo.InvariantCulture);
            }

            return last;
        }
        finally
        {
            writer.Kill();
            await writer.WaitForExitAsync(TestContext.Current.CancellationToken);
        }
    }

    /// <summary>Returns the changes in a batch. A null value deletes all keys that start with the given key.</summary>
    private static IEnumerable<(string Key, string? Value)> Changes(long number)
    {
        var random = new Random((int)number);
        for (var count = random.Next(1, 6); count > 0; count--)
        {
            var key = $"key-{random.Next(50)}";
            yield return random.Next(8) == 0 ? (key, null) : (key, new string((char)('a' + random.Next(26)), random.Next(600)));
        }
    }

    private static void ApplyTo(SortedDictionary<string, string> model, long number)
    {
        foreach (var (key, value) in Changes(number))
        {
            if (value is null)
                model.Remove(key);
            else
                model[key] = value;
        }

        model["applied"] = number.ToString(CultureInfo.InvariantCulture);
    }

    private static SortedDictionary<string, string> Content(RocksStore store)
    {
        var content = new SortedDictionary<string, string>(StringComparer.Ordinal);
        using var cursor = store.OpenCursor();
        for (var isValid = cursor.SeekAtOrAfter([]); isValid; isValid = cursor.MoveNext())
        {
            content[Encoding.UTF8.GetString(cursor.Key)] = Encoding.UTF8.GetString(cursor.Value);
        }

        return content;
    }

    private static long Applied(RocksStore store) =>
        store.Get(Bytes("applied")) is { } value ? long.Parse(Encoding.UTF8.GetString(value), CultureInfo.InvariantCulture) : 0;

    private static RocksStore OpenStore(string path) => RocksStore.Open(
        Directory.CreateDirectory(Path.Combine(path, "store")).FullName,
        Directory.CreateDirectory(Path.Combine(path, "staging")).FullName,
        Store);

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
