// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Grpc.Core;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.ControlPlane;

/// <summary>Measures operations on a large cluster, and the puts of a <see cref="PodLoad"/> in the meantime.</summary>
/// <param name="record">Receives the title and the value of each figure. An operation that does not finish takes an infinite time.</param>
internal sealed class ControlPlaneRound(
    MeasuredCluster cluster, LocalMember leader, StoreClient client, PodLoad load, Action<string, double> record, CancellationToken stop)
{
    public const string Duration = "s";
    public const string Snapshots = "snapshots";
    public const string FailedPuts = "failed puts";
    public const string Latency = "p99 of puts (ms)";
    public const string StoreSize = "store on disk / data";
    public const string ReceivedSize = "bytes received / data";
    public const string Memory = "highest anonymous memory of a member (MiB)";
    public const int PageKeys = 10_000;

    private const string SnapshotMetric = "etcd_network_snapshot_receive_success";

    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private long _compactedBytes;
    private long _highestBytes;

    /// <summary>Is false if a new or returning member has not caught up. No further member can then be stopped.</summary>
    public bool HasAllMembers { get; private set; } = true;

    /// <summary>The size of the values in the store, including its history.</summary>
    private double DataBytes => load.WrittenBytes - _compactedBytes;

    private LocalMember Follower => cluster.Members.First(member => member != leader);

    public async Task HoldSteadyAsync(string title, TimeSpan duration)
    {
        var before = cluster.CpuTime;
        load.Puts.Take();
        await WatchMemoryAsync(Task.Delay(duration, stop));
        RecordPuts(title);
        record($"{title}: cores of all members", (cluster.CpuTime - before) / duration);
        record(StoreSize, cluster.StoreFileBytes / DataBytes);
        record("data directory with the log / data", cluster.DirectoryBytes / DataBytes);
    }

    public Task CompactAsync(string title) => MeasureAsync(title, async limit =>
    {
        _compactedBytes = load.WrittenBytes - load.LiveBytes;
        var revision = (await cluster.GetHeaderAsync()).Revision;
        await client.Kv.CompactAsync(new() { Revision = revision, Physical = true }, cancellationToken: limit);
    });

    public Task ListAsync(string title) => MeasureAsync(title, async limit =>
    {
        using var reader = new StoreClient(leader, limit);
        StoreClient.Expect(load.Pods, (await reader.ListAsync(PodSamples.Prefix, pageKeys: PageKeys)).Count);
    });

    public async Task SaveSnapshotAsync(string title, string etcdctl)
    {
        var folder = Directory.CreateDirectory($"{leader.DataDirectory}-snapshot");
        await MeasureAsync(title, async limit =>
        {
            await using var process = ChildProcess.Start(
                etcdctl, [$"--endpoints={leader.ClientUrl}", "snapshot", "save", Path.Combine(folder.FullName, "snapshot.db")]);
            await RetryAsync(() => Task.FromResult(process.HasExited), limit);
            if (await process.WaitForExitAsync() != 0)
                throw new RpcException(new(StatusCode.Unknown, process.RecentOutput));
        });
        folder.Delete(recursive: true);
    }

    public void RecordMemory() => record(Memory, _highestBytes >> 20);

    public async Task ReturnAsync(string title, TimeSpan absence)
    {
        var member = Follower;
        await member.Process!.TerminateAsync();
        await Task.Delay(absence, stop);
        cluster.Restart(member);
        HasAllMembers = await MeasureAsync(title, limit => ServeAsync(member, limit));
        record($"{title}: {Snapshots}", await ReadMetricAsync(member, SnapshotMetric));
    }

    public async Task ReplaceAsync(string title)
    {
        var (member, id) = await cluster.ReplaceAsync(Follower, leader);
        HasAllMembers = await MeasureAsync(title, async limit =>
        {
            await PromoteAsync(client, member, id, limit);
            await ServeAsync(member, limit);
        });
        record($"{title}: {Snapshots}", await ReadMetricAsync(member, SnapshotMetric));
        record($"{title}: {ReceivedSize}", await ReadMetricAsync(member, "etcd_network_peer_received_bytes_total") / DataBytes);
    }

    /// <summary>Promotes a learner once it has caught up. Both servers would accept 90% of the log, which can be minutes behind.</summary>
    public static async Task PromoteAsync(StoreClient leader, LocalMember learner, ulong id, CancellationToken limit)
    {
        using var direct = new StoreClient(learner, limit);
        await RetryAsync(async () => await GetAppliedAsync(leader, limit) <= await GetAppliedAsync(direct, limit) + 1_000, limit);
        var members = new Cluster.ClusterClient(leader.Channel);
        await RetryAsync(async () => await members.MemberPromoteAsync(new() { ID = id }, cancellationToken: limit) is { }, limit);
    }

    private static async Task<ulong> GetAppliedAsync(StoreClient member, CancellationToken limit) =>
        (await new Maintenance.MaintenanceClient(member.Channel).StatusAsync(new(), cancellationToken: limit)).RaftAppliedIndex;

    /// <summary>A member that has not finished starting has no metrics.</summary>
    private static async Task<double> ReadMetricAsync(LocalMember member, string name)
    {
        try
        {
            return (await MeasuredCluster.ReadMetricsAsync(member)).GetValueOrDefault(name);
        }
        catch (HttpRequestException)
        {
            return double.NaN;
        }
    }

    /// <summary>Waits for a linearizable read. Each attempt has a new connection, because the client's own backoff would count.</summary>
    private static Task ServeAsync(LocalMember member, CancellationToken limit) => RetryAsync(async () =>
    {
        using var direct = new StoreClient(member, limit);
        return await direct.Kv.RangeAsync(new() { Key = StoreClient.Key("probe", 0) }, cancellationToken: limit) is { };
    }, limit);

    private static async Task RetryAsync(Func<Task<bool>> attempt, CancellationToken limit)
    {
        for (; ; await Task.Delay(RetryInterval, limit))
        {
            try
            {
                if (await attempt())
                    return;
            }
            catch (RpcException)
            {
                // The member is starting or catching up.
            }
        }
    }

    /// <returns>Whether the operation has finished.</returns>
    private async Task<bool> MeasureAsync(string title, Func<CancellationToken, Task> run)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(Limit);
        load.Puts.Take();
        var (started, getWork, seconds) = (Stopwatch.GetTimestamp(), MemberWork.Start(cluster), double.PositiveInfinity);
        try
        {
            await WatchMemoryAsync(run(limit.Token));
            seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        }
        catch (Exception error) when (error is OperationCanceledException or RpcException && !stop.IsCancellationRequested)
        {
            await Console.Error.WriteLineAsync($"{title}: {error.Message}");
        }

        record($"{title}: {Duration}", seconds);
        getWork().Record(title, record);
        RecordPuts(title);
        return double.IsFinite(seconds);
    }

    private async Task WatchMemoryAsync(Task operation)
    {
        do
            _highestBytes = Math.Max(_highestBytes, cluster.AnonymousBytes);
        while (await Task.WhenAny(operation, Task.Delay(TimeSpan.FromSeconds(0.5), CancellationToken.None)) != operation);
        await operation;
    }

    private void RecordPuts(string title)
    {
        var (latencies, failures) = load.Puts.Take();
        record($"{title}: {Latency}", latencies.Percentile(0.99).TotalMilliseconds);
        record($"{title}: {FailedPuts}", failures);
    }
}
