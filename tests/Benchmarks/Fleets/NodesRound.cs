// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Raft.Benchmarks.ControlPlane;
using Raft.Benchmarks.Servers;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Fleets;

/// <summary>
/// The writes of a Kubernetes control plane for its nodes. Each node updates a Lease every 10 s and its status every 5 minutes, and causes
/// an Event every 100 s. Three API servers write, watch with previous values, ask for progress, and compact.
/// </summary>
internal sealed class NodesRound(TlsCluster cluster, Action<string, double> record, CancellationToken end)
{
    public const int FirstNodes = 5_000, P99MsMax = 100;

    public const string CpuPerWrite = "5,000 nodes: CPU time of the busiest member per write (µs)";

    private const int Writers = 256;

    // The writes of one node in five minutes.
    private const int PeriodSeconds = 300, LeaseWrites = 30, EventWrites = 3, Writes = LeaseWrites + EventWrites + 1;

    private static readonly TimeSpan CompactionInterval = TimeSpan.FromSeconds(10);
    private static readonly Resource Leases = new("leases", 480), Statuses = new("minions", 4_000), Events = new("events", 700);

    private readonly AllEndpoints[] _servers = [.. Enumerable.Range(0, 3).Select(_ => new AllEndpoints(cluster, IPAddress.Loopback, end))];
    private readonly ConcurrentDictionary<ByteString, long> _revisions = [];
    private long _steps, _eventLease;
    private int _nodes;

    /// <summary>Adds nodes until writes fail or their 99th percentile is too high.</summary>
    public async Task RunAsync(TimeSpan stepTime)
    {
        var background = _servers.Select(WatchAsync).Append(CompactAsync()).ToList();
        var sustained = 0;
        for (var nodes = FirstNodes; ; sustained = nodes, nodes += FirstNodes)
        {
            await AddNodesAsync(nodes);
            var (before, writes) = (cluster.ReadCpuSeconds(), new FixedRate(nodes * Writes / PeriodSeconds, StepAsync));
            using (var over = new CancellationTokenSource(stepTime))
                await writes.RunAsync(over.Token);
            var (latencies, failures) = writes.Take();
            if (nodes <= ServerKind.NodesPerCore)
                await cluster.Limits.CollectRefusalsAsync(cluster.Members);
            if (nodes == FirstNodes)
            {
                record(CpuPerWrite, cluster.ReadCpuSeconds().Zip(before, static (now, then) => now - then).Max() * 1e6 / latencies.Count);
                record("5,000 nodes: 99th percentile of writes (ms)", latencies.Percentile(0.99).TotalMilliseconds);
            }

            if (failures > 0 || latencies.Percentile(0.99).TotalMilliseconds >= P99MsMax
                || background.Exists(static task => task.IsCompleted))
            {
                break;
            }
        }

        record($"most nodes with a 99th percentile below {P99MsMax} ms", sustained);
    }

    private async Task AddNodesAsync(int nodes)
    {
        await Parallel.ForAsync(_nodes, nodes, new ParallelOptions { MaxDegreeOfParallelism = Writers }, async (node, _) =>
        {
            await WriteAsync(Statuses, node);
            await WriteAsync(Leases, node);
        });
        _nodes = nodes;
    }

    private Task StepAsync() => Math.DivRem(Interlocked.Increment(ref _steps), Writes) switch
    {
        (var round, var place and < LeaseWrites) => WriteAsync(Leases, Scatter((round * LeaseWrites) + place)),
        (var round, LeaseWrites) => WriteAsync(Statuses, Scatter(round)),
        (var round, var place) => WriteAsync(Events, (round * Writes) + place, Volatile.Read(ref _eventLease)),
    };

    /// <summary>A prime factor visits all nodes, but not in the order of their keys.</summary>
    private long Scatter(long number) => number * 7_919 % _nodes;

    private async Task WriteAsync(Resource resource, long number, long lease = 0)
    {
        var key = ByteString.CopyFromUtf8($"/registry/{resource.Name}/node-{number:d9}");
        var expected = _revisions.GetValueOrDefault(key);
        var request = new TxnRequest
        {
            Compare = { new Compare { Key = key, Target = Compare.Types.CompareTarget.Mod, ModRevision = expected } },
            Success = { new RequestOp { RequestPut = new() { Key = key, Value = resource.Value, Lease = lease } } },
            Failure = { new RequestOp { RequestRange = new() { Key = key } } },
        };
        var (_, channel) = await _servers[number % _servers.Length].PickAsync(end);
        var response = await new KV.KVClient(channel).TxnAsync(request, cancellationToken: end);
        if (resource != Events)
            _revisions[key] = response.Succeeded ? response.Header.Revision : response.Responses[0].ResponseRange.Kvs[0].ModRevision;
    }

    private async Task WatchAsync(AllEndpoints server)
    {
        using var call = new Watch.WatchClient((await server.PickAsync(end)).Channel).Watch(cancellationToken: end);
        foreach (var resource in new[] { Leases, Statuses })
        {
            var folder = $"/registry/{resource.Name}";
            var (first, last) = (ByteString.CopyFromUtf8($"{folder}/"), ByteString.CopyFromUtf8($"{folder}0"));
            await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = first, RangeEnd = last, PrevKv = true } }, end);
        }

        var reading = call.ResponseStream.ReadAllAsync(end).AnyAsync(static response => response.Canceled, end).AsTask();
        for (; !reading.IsCompleted; await Task.Delay(AllEndpoints.RetryPause, end))
            await call.RequestStream.WriteAsync(new() { ProgressRequest = new() }, end);
    }

    /// <summary>Also grants the lease for the Events of each interval.</summary>
    private async Task CompactAsync()
    {
        for (var previous = 0L; ; await Task.Delay(CompactionInterval, end))
        {
            var (_, channel) = await _servers[0].PickAsync(end);
            var grant = new LeaseGrantRequest { TTL = 3 * (long)CompactionInterval.TotalSeconds };
            var lease = await new Lease.LeaseClient(channel).LeaseGrantAsync(grant, cancellationToken: end);
            Volatile.Write(ref _eventLease, lease.ID);
            if (previous > 0)
                await new KV.KVClient(channel).CompactAsync(new() { Revision = previous }, cancellationToken: end);
            previous = lease.Header.Revision;
        }
    }

    private sealed record Resource(string Name, int Bytes)
    {
        public ByteString Value { get; } = ByteString.CopyFromUtf8(RandomNumberGenerator.GetHexString(Bytes));
    }
}
