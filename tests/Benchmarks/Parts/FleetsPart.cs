// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Benchmarks.Fleets;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Parts;

/// <summary>Measures a fleet of agents, whose number is that of the plan's keys, and a control plane with many nodes.</summary>
/// <param name="only">The groups to run (agents, nodes), or null for both.</param>
internal sealed class FleetsPart(BenchmarkPlan plan, string[]? only, CancellationToken stop)
{
    public const int DefaultAgents = 1_000;

    private static readonly TimeSpan RoundTimeout = TimeSpan.FromMinutes(15);

    private readonly ServerFigures _figures = new();

    public async Task<PartReport> RunAsync()
    {
        var duration = TimeSpan.FromSeconds(plan.Seconds ?? 6);
        await RunAsync(
            "agents", kind => kind.ForFleet(plan.Keys),
            (cluster, record, end) => new FleetRound(cluster, plan.Keys, record, end).RunAsync(duration));
        await RunAsync(
            "nodes", kind => kind.ForFleet(ServerKind.AgentsPerGiB),
            (cluster, record, end) => new NodesRound(cluster, record, end).RunAsync(duration));
        var text = _figures.FormatSpreads();
        var method = string.Create(CultureInfo.InvariantCulture, $"""
            All connections use TLS with client certificates. Like etcd's Go client, each client connects to every member.
            This server has the advised memory: {ServerKind.GetFleetMemory(plan.Keys) >> 20:N0} MiB for the fleet, and 1 GiB for the nodes.

            - **Fleet:** {plan.Keys:N0} agents start at {FleetRound.JoinsPerSecond} per second, each at its own address. An agent renews a
              lease of {FleetAgent.LeaseSeconds} s, and lists and watches {FleetAgent.Prefixes} prefixes of {FleetRound.KeysPerPrefix} keys.
              Its watches require a leader. Then each member is restarted in turn, and the leader is killed and started again. An agent is
              served when it has its lease and a new change, for which one connection suffices.
              ∞ means not within {FleetRound.Patience.TotalSeconds} s.
            - **Changes:** that fleet then gets {FleetRound.ChangesPerSecond} changes per second for {duration.TotalSeconds} s.
            - **Nodes:** each node updates a Lease every 10 s and a status of 4 kB every 5 minutes, and causes an Event every 100 s. Three
              API servers write these with a comparison, watch them, and compact. Every {duration.TotalSeconds} s of that,
              {NodesRound.FirstNodes:N0} nodes are added.
            """);
        TargetRow[] targets =
        [
            AtMost(0, FleetRound.FailedWrites), AtMost(0, FleetRound.LostLeases), AtMost(0, FleetRound.UnplannedElections),
            AtMost(0, LimitFigures.Title), AtMost(50, FleetRound.MedianPut), AtMost(500, FleetRound.LongestDelay),
            AtMost(0, FleetRound.Relists),
            TargetRow.AtMost(
                0.67, $"{NodesRound.CpuPerWrite} / baseline", _figures.RatioTo(ServerKind.Baseline, NodesRound.CpuPerWrite)),
        ];
        return new(targets, text, HasFailures: _figures.HasRefusals) { Method = method };

        TargetRow AtMost(double limit, string title) =>
            TargetRow.AtMost(limit, title, _figures.Of(ServerKind.Raft, title) is var rounds && limit == 0 ? rounds.Highest : rounds);
    }

    private async Task RunAsync(
        string group, Func<ServerKind, ServerKind> size, Func<TlsCluster, Action<string, double>, CancellationToken, Task> run)
    {
        foreach (var kind in only?.Contains(group) ?? true ? plan.Alternate(3) : [])
        {
            await using var cluster = new TlsCluster(size(kind), plan.Data);
            await cluster.StartAsync();
            using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
            await run(cluster, _figures.RecorderOf(kind.Name), end.Token).WaitAsync(RoundTimeout, stop);
            cluster.Limits.RecordRefusals(_figures.RecorderOf(kind.Name));
            await end.CancelAsync();
        }
    }
}
