// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Servers;
using static Raft.Benchmarks.Reports.TargetRow;

namespace Raft.Benchmarks.Reports;

/// <summary>The performance targets for the workloads.</summary>
internal sealed class WorkloadTargets(Results results)
{
    public IReadOnlyList<TargetRow> Evaluate() =>
    [
        AtLeast(1.5, "puts, 1 client: throughput", Throughput("put-1")),
        AtMost(0.6, "puts, 1 client: p99", ToEtcd("put-1", static one => one.P99Ms)),
        .. ConcurrentPuts(64),
        .. ConcurrentPuts(1000),
        AtLeast(2.5, "linearizable reads, 64 clients: throughput", Throughput("get-64")),
        AtLeast(2.5, "linearizable reads, 1,000 clients: throughput", Throughput("get-1000")),
        AtLeast(3, "serializable reads, 1,000 clients: throughput", Throughput(LoadList.CeilingLoad)),
        AtLeast(
            0.85, "serializable reads, 1,000 clients: throughput relative to the ceiling",
            Throughput(LoadList.CeilingLoad, ServerKind.Ceiling)),
        AtMost(1, "resident memory after the cache warm-up", ToEtcd(LoadList.Preparation.Name, static one => one.ResidentMiB)),
        AtMost(1, "resident memory after the reads (same data as etcd)", ToEtcd(LoadList.CeilingLoad, static one => one.ResidentMiB)),
        AtMost(1, "resident memory after the puts (more history than etcd)", ToEtcd("put-1000", static one => one.ResidentMiB)),
    ];

    /// <summary>Throughput and CPU time have no target, because the profile of a put shows no large piece of work to save.</summary>
    private TargetRow[] ConcurrentPuts(int clients) =>
    [
        AtMost(0.5, $"puts, {clients:N0} clients: p99", ToEtcd($"put-{clients}", static one => one.P99Ms)),
        AtMost(0.5, $"puts, {clients:N0} clients: p99.9", ToEtcd($"put-{clients}", static one => one.P999Ms)),
    ];

    private Series Throughput(string load, string other = ServerKind.Etcd) => results.RatioTo(other, load, static one => one.PerSecond);

    private Series ToEtcd(string load, Func<Measurement, double> value) => results.RatioTo(ServerKind.Etcd, load, value);
}
