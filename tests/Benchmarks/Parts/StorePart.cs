// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;

namespace Raft.Benchmarks.Parts;

/// <summary>Compares the servers with values of several KiB.</summary>
/// <param name="only">The groups of workloads to run (puts, ranges, locks, mixed), or null for all.</param>
internal sealed class StorePart(BenchmarkPlan plan, string tool, string[]? only, CancellationToken stop)
{
    public const int DefaultKeys = 40_000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(4);

    private readonly ServerFigures _results = new();
    private readonly Dictionary<string, RoundResult> _targets = [];
    private readonly TimeSpan _duration = TimeSpan.FromSeconds(plan.Seconds ?? 15);

    public async Task<PartReport> RunAsync()
    {
        foreach (var kind in plan.Alternate(defaultRounds: 3))
        {
            await OnNewClusterAsync(kind, async (cluster, round) =>
            {
                if (IsSelected("puts"))
                    await round.PutAsync(new EtcdTool(tool, cluster, stop), new DataDisk(plan.Data));
                if (IsSelected("ranges"))
                    await round.UseRangeAsync();
                if (IsSelected("locks"))
                    await round.LockAsync();
                Record(kind, new("anonymous memory after these workloads (MiB)", cluster.AnonymousBytes >> 20, 0.45));
            });
            if (IsSelected("mixed"))
                await OnNewClusterAsync(kind, (_, round) => round.MixAsync(_duration, Interval));
        }

        var text = _results.FormatLeads("workload");
        var method = $"""
            The `benchmark` tool of etcd 3.4 sends the puts to all members. It needs much CPU time itself, which moves the leads in
            throughput closer to 1. It also repeats one value, which compresses well. The row for disk writes therefore has its own puts,
            each with new random bytes, and counts all members until they are idle.

            The other requests go to the leader. The keys are overwritten in random order, by {StoreClient.Writers} clients
            with {StoreClient.KeysPerTransaction} puts per transaction. The time of a read is the median of three
            repetitions. The earlier holders of the lock are keys under its name, which are put in groups of 100 and deleted by prefix.
            Its time is the mean of 1,000 further holders.

            The mixed workload is shaped like Kubernetes. It runs on a new cluster with {plan.Keys / 4:N0} objects for
            {_duration.TotalSeconds} s, with an interval of {Interval.TotalSeconds} s.
            {KubernetesLoad.Description}
            """;
        var targets = _targets.Values.Select(result => result.IsHigherBetter
            ? TargetRow.AtLeast(result.Target!.Value, result.Title, ToEtcd(result.Title))
            : TargetRow.AtMost(result.Target!.Value, result.Title, ToEtcd(result.Title)));
        var lockTarget = TargetRow.AtMost(2, StoreRound.LockTitle, _results.Of(ServerKind.Raft, StoreRound.LockTitle));
        return new([.. targets, lockTarget], text, HasFailures: false)
        {
            Method = method,
            Headlines = [Headline.Of("written to disk per put of 4 KiB (KiB)", server => _results.Of(server, StoreRound.DiskTitle))],
        };
    }

    private bool IsSelected(string group) => only?.Contains(group) ?? true;

    private Series ToEtcd(string title) => _results.RatioTo(ServerKind.Etcd, title);

    private async Task OnNewClusterAsync(ServerKind kind, Func<MeasuredCluster, StoreRound, Task> run)
    {
        await using var cluster = new MeasuredCluster(kind, plan.Data);
        await cluster.StartAsync();
        using var client = new StoreClient(await cluster.GetLeaderAsync(), stop);
        await run(cluster, new StoreRound(cluster, client, plan.Keys, result => Record(kind, result), stop));
    }

    private void Record(ServerKind kind, RoundResult result)
    {
        _results.RecorderOf(kind.Name)(result.Title, result.Value);
        if (result.Target is not null)
            _targets[result.Title] = result;
    }
}
