// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Grpc.Core;
using Raft.Benchmarks.Servers;
using Raft.Protocol.Etcd;
using static Raft.Benchmarks.Store.StoreClient;

namespace Raft.Benchmarks.Store;

/// <summary>Runs the operations on all keys of one cluster. The later ones destroy the data, so the order is fixed.</summary>
/// <param name="record">Receives each title with its time in milliseconds.</param>
/// <param name="etcdWindow">The least time for which etcd's puts are observed. It keeps its file, so its work has no later end.</param>
internal sealed class GrowthRound(
    MeasuredCluster cluster, int keys, Action<string, double> record, TimeSpan etcdWindow, CancellationToken stop)
{
    public const string FirstPage = "first page of 500 keys";
    public const string Count = "count all keys";
    public const string FirstKey = "get the first key in a transaction";
    public const string Restart = "restart of all members";
    public const string Snapshot = "snapshot";
    public const string Delete = "delete all keys";
    public const string Compact = "compact these deletions";
    public const string Window = "window from the compaction until files are deleted";
    public const string SlowestPut = "slowest other put in that window";
    public const string Revoke = "revoke a lease with 10,000 further keys";
    public const string AllPages = "all pages of 500 keys";
    public const string AllPagesAgain = "all pages again";
    public const int ValueBytes = 1024;

    public const int ListSecondsMax = 45;
    public const int DeletionSecondsMax = 60;

    private const string Prefix = "many/";

    public async Task RunAsync(Func<string, bool> isSelected)
    {
        using (var client = await ConnectAsync())
        {
            await client.PutAsync(Prefix, keys, ValueBytes);
            if (isSelected("counts"))
                await CountAsync(client);
            if (isSelected("pages"))
                await ListTwiceAsync();
            if (isSelected("snapshot"))
                await MeasureOnceAsync(Snapshot, () => ReadSnapshotAsync(client));
            if (isSelected("revoke"))
                await RevokeAsync(client);
        }

        if (isSelected("restart"))
        {
            await Task.WhenAll(cluster.Members.Select(static member => member.Process!.KillAsync()));
            record(Restart, (await cluster.StartAsync()).TotalMilliseconds);
        }

        if (isSelected("delete"))
            await DeleteAsync();
    }

    private async Task<StoreClient> ConnectAsync() => new(await cluster.GetLeaderAsync(), stop);

    private async Task CountAsync(StoreClient client)
    {
        // Each request has another end, so that no server can reuse a count.
        var end = (long)keys;
        RangeRequest Next(int limit) => new(All(Prefix)) { RangeEnd = Key(Prefix, end++), Limit = limit, CountOnly = limit == 0 };
        await MeasureAsync(FirstPage, 9, async _ =>
            Expect(keys, (await client.Kv.RangeAsync(Next(PageKeys), cancellationToken: stop)).Count));
        await MeasureAsync(Count, 9, async _ => Expect(keys, (await client.Kv.RangeAsync(Next(0), cancellationToken: stop)).Count));
        await MeasureAsync(FirstKey, 9, async _ =>
        {
            var request = new TxnRequest { Success = { new RequestOp { RequestRange = Next(1) } } };
            var response = await client.Kv.TxnAsync(request, cancellationToken: stop);
            Expect(keys, response.Responses[0].ResponseRange.Count);
        });
    }

    /// <summary>The first list may have to read the files from the disk. The second one shows the server's own work.</summary>
    private async Task ListTwiceAsync()
    {
        var isComplete = await TryListAsync(AllPages);
        if (isComplete)
            await TryListAsync(AllPagesAgain);
    }

    /// <summary>Records nothing if the list is too slow. etcd would need six minutes for a million keys.</summary>
    private async Task<bool> TryListAsync(string title)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var client = new StoreClient(await cluster.GetLeaderAsync(), limit.Token);
        limit.CancelAfter(TimeSpan.FromSeconds(ListSecondsMax));
        try
        {
            await MeasureOnceAsync(title, async () => Expect(keys, (await client.ListAsync(Prefix)).Count));
            return true;
        }
        catch (RpcException) when (limit.IsCancellationRequested)
        {
            stop.ThrowIfCancellationRequested();
            return false;
        }
    }

    private async Task RevokeAsync(StoreClient client)
    {
        const int Leases = 3;
        for (var lease = 1; lease <= Leases; lease++)
        {
            await client.Leases.LeaseGrantAsync(new() { ID = lease, TTL = 600 }, cancellationToken: stop);
            await client.PutAsync($"leased/{lease}/", 10_000, ValueBytes, lease);
        }

        await MeasureAsync(Revoke, Leases, async repetition =>
            await client.Leases.LeaseRevokeAsync(new() { ID = repetition + 1 }, cancellationToken: stop));
        Expect(0, (await client.ListAsync("leased/")).Count);
    }

    private async Task ReadSnapshotAsync(StoreClient client)
    {
        using var call = new Maintenance.MaintenanceClient(client.Channel).Snapshot(new(), cancellationToken: stop);
        var bytes = 0L;
        await foreach (var part in call.ResponseStream.ReadAllAsync(stop))
            bytes += part.Blob.Length;
        if (bytes < (long)keys * ValueBytes)
            throw new InvalidOperationException($"the snapshot has only {bytes} bytes");
    }

    private async Task DeleteAsync()
    {
        using var client = await ConnectAsync();
        await MeasureOnceAsync(Delete, async () =>
        {
            // A server may time out and still apply the delete. It is complete when the keys are gone.
            await ((Task)client.DeleteAsync(Prefix)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await cluster.WaitUntilCaughtUpAsync(await cluster.GetLeaderAsync());
        });
        Expect(0, (await client.ListAsync(Prefix)).Count);

        var (leader, slowest) = (await cluster.GetLeaderAsync(), TimeSpan.Zero);
        await cluster.PutAsync(leader, TimeSpan.FromMinutes(1));
        var request = new CompactionRequest { Revision = (await cluster.GetHeaderAsync()).Revision, Physical = true };
        var window = new Stopwatch();
        await MeasureOnceAsync(Compact, async () =>
        {
            window.Start();
            await PutUntilAsync(client.Kv.CompactAsync(request, cancellationToken: stop).ResponseAsync);
        });
        await PutUntilAsync(Task.Run(async () =>
        {
            var end = cluster.Kind.IsEtcd ? etcdWindow : window.Elapsed + TimeSpan.FromSeconds(DeletionSecondsMax);
            while (window.Elapsed < end && (cluster.Kind.IsEtcd || cluster.StoreFileBytes > (long)keys * ValueBytes / 10))
                await Task.Delay(200, stop);
        }));
        record(Window, window.Elapsed.TotalMilliseconds);
        record(SlowestPut, slowest.TotalMilliseconds);

        async Task PutUntilAsync(Task work)
        {
            while (await Task.WhenAny(work, Task.Delay(10, stop)) != work)
            {
                var started = Stopwatch.GetTimestamp();
                await cluster.PutAsync(leader, TimeSpan.FromMinutes(1));
                slowest = TimeSpan.FromTicks(Math.Max(slowest.Ticks, Stopwatch.GetElapsedTime(started).Ticks));
            }

            await work;
        }
    }

    private async Task MeasureOnceAsync(string title, Func<Task> run)
    {
        var work = default(MemberWork);
        await MeasureAsync(title, 1, async _ =>
        {
            var getWork = MemberWork.Start(cluster);
            await run();
            work = getWork();
        });
        work.Record(title, record);
    }

    private async Task MeasureAsync(string title, int repetitions, Func<int, Task> run) =>
        record(title, await cluster.MeasureAsync(repetitions, run));
}
