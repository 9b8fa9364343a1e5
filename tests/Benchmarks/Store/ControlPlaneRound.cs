// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Grpc.Core;
using Raft.Benchmarks.Servers;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Store;

/// <summary>Measures operations on a large cluster, and the puts of a <see cref="PodLoad"/> in the meantime.</summary>
/// <param name="record">Receives the title and the value of each figure. An operation that does not finish takes an infinite time.</param>
internal sealed class ControlPlaneRound(
    MeasuredCluster cluster, LocalMember leader, StoreClient client, PodLoad load, Action<string, double> record, CancellationToken stop)
{
    public const string Duration = "s";
    public const string Snapshots = "snapshots";
    public const string FailedPuts = "failed puts";

    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private LocalMember Follower => cluster.Members.First(member => member != leader);

    public async Task HoldSteadyAsync(string title, TimeSpan duration)
    {
        var before = GetCpuTime();
        load.TakePuts();
        await Task.Delay(duration, stop);
        RecordPuts(title);
        record($"{title}: cores of all members", (GetCpuTime() - before) / duration);
        record($"{title}: anonymous memory of a member (MiB)", cluster.AnonymousBytes >> 20);

        TimeSpan GetCpuTime() => TimeSpan.FromTicks(cluster.Members.Sum(static member => Usage.Of(member.Process!).Cpu.Ticks));
    }

    public async Task ReturnAsync(string title, TimeSpan absence)
    {
        var member = Follower;
        load.TakePuts();
        await member.Process!.TerminateAsync();
        await Task.Delay(absence, stop);
        cluster.Restart(member);
        await MeasureAsync(title, limit => ServeAsync(member, limit));
        record($"{title}: {Snapshots}", await CountSnapshotsAsync(member));
        record($"{title}: its anonymous memory (MiB)", Usage.Of(member.Process).AnonymousBytes >> 20);
    }

    public async Task ReplaceAsync(string title)
    {
        load.TakePuts();
        var (member, id) = await cluster.ReplaceAsync(Follower, leader);
        await MeasureAsync(title, async limit =>
        {
            // Both servers would promote a learner at 90% of the log, which can still be minutes behind.
            using var direct = new StoreClient(member, limit);
            await RetryAsync(async () => await GetAppliedAsync(client, limit) <= await GetAppliedAsync(direct, limit) + 1_000, limit);
            await RetryAsync(async () =>
                await new Cluster.ClusterClient(client.Channel).MemberPromoteAsync(new() { ID = id }, cancellationToken: limit) is { },
                limit);
            await ServeAsync(member, limit);
        });
        record($"{title}: {Snapshots}", await CountSnapshotsAsync(member));
    }

    private static async Task<ulong> GetAppliedAsync(StoreClient member, CancellationToken limit) =>
        (await new Maintenance.MaintenanceClient(member.Channel).StatusAsync(new(), cancellationToken: limit)).RaftAppliedIndex;

    /// <summary>A member that has not finished starting has no metrics.</summary>
    private static async Task<double> CountSnapshotsAsync(LocalMember member)
    {
        try
        {
            return await MeasuredCluster.ReadMetricAsync(member, "etcd_network_snapshot_receive_success");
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

    private async Task MeasureAsync(string title, Func<CancellationToken, Task> run)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(Limit);
        var started = Stopwatch.GetTimestamp();
        try
        {
            await run(limit.Token);
            record($"{title}: {Duration}", Stopwatch.GetElapsedTime(started).TotalSeconds);
        }
        catch (Exception error) when (error is OperationCanceledException or RpcException && !stop.IsCancellationRequested)
        {
            await Console.Error.WriteLineAsync($"{title}: {error.Message}");
            record($"{title}: {Duration}", double.PositiveInfinity);
        }

        RecordPuts(title);
    }

    private void RecordPuts(string title)
    {
        var (latencies, failures) = load.TakePuts();
        record($"{title}: p99 of puts (ms)", latencies.Percentile(0.99).TotalMilliseconds);
        record($"{title}: {FailedPuts}", failures);
    }
}
