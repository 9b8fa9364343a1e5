// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Security.Cryptography;
using Grpc.Core;
using Raft.Protocol.Etcd;
using static Raft.Benchmarks.Store.StoreClient;

namespace Raft.Benchmarks.Store;

/// <summary>The requests of a busy Kubernetes API server.</summary>
/// <param name="interval">The time between compactions, between lists, and between the leases of events.</param>
internal sealed class KubernetesLoad(StoreClient client, int objects, TimeSpan interval, CancellationToken stop)
{
    public const string Description = """
        Each write compares the revision of its key and puts it: 40% update objects of 1 to 10 KiB, 40% are heartbeats of 300 B, and 20%
        create leased events of 700 B. Half of the objects never change. Three prefix watches receive previous values. At each interval,
        one client lists the objects in pages and compacts the history up to the previous interval.
        """;

    private const string Objects = "/registry/pods/";
    private const string Heartbeats = "/registry/leases/";
    private const string Events = "/registry/events/";
    private const int Nodes = 1_000;
    private const int Clients = 32;

    private readonly ConcurrentDictionary<(string Prefix, long Number), long> _revisions = [];
    private long _lease;
    private long _events;
    private long _writes;

    public async Task PrepareAsync()
    {
        await client.PutAsync(Objects, objects, 5_632);
        foreach (var (number, revision) in (await client.ListAsync(Objects)).Index())
            _revisions[(Objects, number)] = revision;
        await GrantAsync();
    }

    /// <param name="pause">The time that each client waits after a write.</param>
    /// <returns>The number of writes.</returns>
    public async Task<long> RunAsync(TimeSpan duration, TimeSpan pause)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        end.CancelAfter(duration);
        var writers = Enumerable.Range(0, Clients).Select(_ => WriteAsync(pause, end.Token));
        Task[] tasks = [WatchAsync(end.Token), MaintainAsync(end.Token), .. writers];
        var first = await Task.WhenAny(tasks);
        var hasFailed = !end.IsCancellationRequested;
        await end.CancelAsync();
        await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (hasFailed)
            throw new InvalidOperationException("a client of the mixed workload has failed", first.Exception);

        return _writes;
    }

    private async Task WriteAsync(TimeSpan pause, CancellationToken end)
    {
        while (true)
        {
            var (prefix, number, bytes) = RandomNumberGenerator.GetInt32(5) switch
            {
                < 2 => (Objects, 2L * RandomNumberGenerator.GetInt32(objects / 2), RandomNumberGenerator.GetInt32(1024, 10_241)),
                < 4 => (Heartbeats, RandomNumberGenerator.GetInt32(Nodes), 300),
                _ => (Events, Interlocked.Increment(ref _events), 700),
            };
            var (key, known) = (Key(prefix, number), _revisions.GetValueOrDefault((prefix, number)));
            var put = new PutRequest { Key = key, Value = Value(bytes), Lease = prefix == Events ? Volatile.Read(ref _lease) : 0 };
            var request = new TxnRequest
            {
                Compare = { new Compare { Key = key, Target = Compare.Types.CompareTarget.Mod, ModRevision = known } },
                Success = { new RequestOp { RequestPut = put } },
                Failure = { new RequestOp { RequestRange = new() { Key = key } } },
            };
            var response = await client.Kv.TxnAsync(request, cancellationToken: stop);
            Interlocked.Increment(ref _writes);
            if (prefix != Events)
                _revisions[(prefix, number)] = response.Responses[0].ResponseRange?.Kvs[0].ModRevision ?? response.Header.Revision;
            await Task.Delay(pause, end);
        }
    }

    private async Task WatchAsync(CancellationToken end)
    {
        using var call = new Watch.WatchClient(client.Channel).Watch(cancellationToken: end);
        foreach (var all in new[] { Objects, Heartbeats, Events }.Select(All))
        {
            var create = new WatchCreateRequest { Key = all.Key, RangeEnd = all.RangeEnd, PrevKv = true };
            await call.RequestStream.WriteAsync(new() { CreateRequest = create }, end);
        }

        await foreach (var response in call.ResponseStream.ReadAllAsync(end))
        {
            if (response.Canceled || response.Events.Any(static change => change is { Kv.Version: not 1, PrevKv: null }))
                throw new InvalidOperationException("a watch was canceled or missed a previous value");
        }
    }

    private async Task MaintainAsync(CancellationToken end)
    {
        using var timer = new PeriodicTimer(interval);
        for (var revision = await GrantAsync(); await timer.WaitForNextTickAsync(end);)
        {
            await client.Kv.CompactAsync(new() { Revision = revision }, cancellationToken: end);
            revision = await GrantAsync();
            Expect(objects, (await client.ListAsync(Objects)).Count);
        }
    }

    /// <summary>Starts a new lease for events. Returns the current revision.</summary>
    private async Task<long> GrantAsync()
    {
        var lease = await client.Leases.LeaseGrantAsync(new() { TTL = 2 * (long)interval.TotalSeconds }, cancellationToken: stop);
        Volatile.Write(ref _lease, lease.ID);
        return lease.Header.Revision;
    }
}
