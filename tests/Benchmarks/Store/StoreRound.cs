// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Security.Cryptography;
using Google.Protobuf;
using Raft.Benchmarks.Servers;
using static Raft.Benchmarks.Store.StoreClient;

namespace Raft.Benchmarks.Store;

/// <summary>One result of a round.</summary>
/// <param name="Target">The ratio to etcd that this server aims at, if any.</param>
internal sealed record RoundResult(string Title, double Value, double? Target = null, bool IsHigherBetter = false);

/// <summary>Runs the workloads that depend on the layout of the store, one after the other on one cluster.</summary>
internal sealed class StoreRound(MeasuredCluster cluster, StoreClient client, int keys, Action<RoundResult> record, CancellationToken stop)
{
    public const string DiskTitle = "put distinct values of 4 KiB, 64 clients: KiB written to disk per put";
    public const string LockTitle = "take a lock after 100,000 earlier holders, relative to a new lock";

    private const string Prefix = "large/";
    private const int ValueBytes = 4096;

    public async Task PutAsync(EtcdTool tool, DataDisk disk)
    {
        const int Requests = 60_000;
        await MeasureDiskWritesAsync(disk);
        var large = await tool.PutAsync(Requests, keys, ValueBytes, clients: 64);
        record(new("put 4 KiB, 64 clients: requests/s", large.PerSecond, 2.5, IsHigherBetter: true));
        record(new("the same: p99 (ms)", large.P99Ms, 0.6));
        var small = await tool.PutAsync(Requests, keys, KeySpace.ValueBytes, clients: 256);
        record(new("put 256 B, 256 clients: requests/s", small.PerSecond, 3, IsHigherBetter: true));
    }

    public async Task UseRangeAsync()
    {
        await client.PutAsync(Prefix, keys, ValueBytes);
        var old = (await cluster.GetHeaderAsync()).Revision;
        await MeasureAsync($"overwrite {keys:N0} x 4 KiB in transactions", 0.6, 1, _ => client.PutAsync(Prefix, keys, ValueBytes));
        await MeasureAsync($"list them in pages of {PageKeys}", 0.7, 3, async _ => Expect(keys, (await client.ListAsync(Prefix)).Count));
        await MeasureAsync("the same at an old revision", 0.7, 3, async _ => Expect(keys, (await client.ListAsync(Prefix, old)).Count));
        await MeasureAsync("delete them", 1, 1, async _ => Expect(keys, await client.DeleteAsync(Prefix)));
    }

    public async Task LockAsync()
    {
        for (var group = 0; group < 100_000 / KeysPerTransaction; group++)
        {
            await client.PutAsync($"used/{group}/", KeysPerTransaction, 0);
            await client.DeleteAsync("used/"); // scans the whole lock, as each real holder does
        }

        var locks = new Protocol.Etcd.Locks.Lock.LockClient(client.Channel);
        var times = new List<(double Used, double New)>();
        for (var holder = 0; holder < 1_000; holder++)
            times.Add((await TakeAsync("used"), await TakeAsync($"new{holder}")));
        record(new(LockTitle, times.Sum(static time => time.Used) / times.Sum(static time => time.New)));

        async Task<double> TakeAsync(string name)
        {
            var (lease, started) = (await GrantAsync(), Stopwatch.GetTimestamp());
            await locks.LockAsync(new() { Name = ByteString.CopyFromUtf8(name), Lease = lease }, cancellationToken: stop);
            var time = Stopwatch.GetElapsedTime(started);
            await client.Leases.LeaseRevokeAsync(new() { ID = lease }, cancellationToken: stop);
            return time.TotalMilliseconds;
        }
    }

    public async Task MixAsync(TimeSpan duration, TimeSpan interval)
    {
        var load = new KubernetesLoad(client, keys / 4, interval, stop);
        await load.PrepareAsync();
        var latencies = await load.RunAsync(duration, pause: TimeSpan.Zero);
        record(new($"mixed workload, {KubernetesLoad.Clients} clients: writes/s", latencies.Count / duration.TotalSeconds));
        record(new("mixed workload: p99 (ms)", latencies.Percentile(0.99).TotalMilliseconds));
    }

    private async Task MeasureDiskWritesAsync(DataDisk disk)
    {
        await cluster.WaitUntilIdleAsync(stop);
        var before = disk.WrittenBytes;
        await Parallel.ForAsync(0, keys, new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = stop }, async (_, token) =>
        {
            var (key, value) = (Key("distinct/", RandomNumberGenerator.GetInt32(keys)), RandomNumberGenerator.GetBytes(ValueBytes));
            await client.Kv.PutAsync(new() { Key = key, Value = UnsafeByteOperations.UnsafeWrap(value) }, cancellationToken: token);
        });
        await cluster.WaitUntilIdleAsync(stop);
        record(new(DiskTitle, (disk.WrittenBytes - before) / 1024.0 / keys ?? double.NaN, 1));
    }

    private async Task<long> GrantAsync() => (await client.Leases.LeaseGrantAsync(new() { TTL = 3600 }, cancellationToken: stop)).ID;

    private async Task MeasureAsync(string title, double target, int repetitions, Func<int, Task> run) =>
        record(new($"{title} (ms)", await cluster.MeasureAsync(repetitions, run), target));
}
