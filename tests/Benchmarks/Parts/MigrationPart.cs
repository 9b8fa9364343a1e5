// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Benchmarks.ControlPlane;
using Raft.Benchmarks.Migration;
using Raft.Benchmarks.Reports;

namespace Raft.Benchmarks.Parts;

/// <summary>Moves a busy etcd cluster to a standby: once nearby, and once with many leases over a distance.</summary>
internal sealed class MigrationPart(BenchmarkPlan plan, string apiServer, string agentProgram, CancellationToken stop)
{
    /// <summary>Small enough that both clusters together leave idle time on two cores.</summary>
    public const int DefaultKeys = 20_000;

    private static readonly TimeSpan RoundTimeout = TimeSpan.FromHours(1);

    public async Task<PartReport> RunAsync()
    {
        var samples = await PodSamples.LoadAsync(apiServer, plan.Servers.First(static kind => !kind.IsEtcd), plan.Data, stop);
        var steadyTime = TimeSpan.FromSeconds(plan.Seconds ?? 20);
        var nearby = new MigrationSetup(plan.Keys, Leases: 1_000, RoundTrip: TimeSpan.Zero, steadyTime);
        var distant = new MigrationSetup(plan.Keys / 10, Leases: 10_000, RoundTrip: TimeSpan.FromMilliseconds(80), steadyTime);
        var near = await new MigrationRound(plan, nearby, samples, agentProgram, stop).RunAsync().WaitAsync(RoundTimeout, stop);
        var far = await new MigrationRound(plan, distant, samples, agentProgram, stop).RunAsync().WaitAsync(RoundTimeout, stop);

        var rows = near.Keys.Select(title => new[] { title, Figure.Format(near[title]), Figure.Format(far[title]) });
        var text = Markdown.Table(["measurement", "nearby", "distant"], rows);
        var method = string.Create(CultureInfo.InvariantCulture, $"""
            One run each. A client replaces {MigrationRound.PutsPerSecond} pods per second in three etcd members, and compacts every minute.
            The standby's three members and the agent share the machine with them. All processes have the same priority.

            - **Nearby:** etcd holds {Describe(nearby)}.
            - **Distant:** etcd holds {Describe(distant)}. A relay adds {distant.RoundTrip.TotalMilliseconds} ms to each round trip
              between the agent and etcd.

            The lag is the time from etcd's response to a put until a watcher of the standby has it, during {steadyTime.TotalSeconds} s.
            The pause runs from the last write that etcd acknowledges to the standby's first. It includes stopping etcd with SIGTERM, and
            SIGKILL after one second. Failed puts count from the agent's start. The comparison covers values, revisions, versions, leases
            and TTLs.
            """);
        return new(
            [.. GetTargets("nearby", near), .. GetTargets("distant", far)], text,
            HasFailures: near[MigrationRound.Differences] + far[MigrationRound.Differences] > 0)
        {
            Method = method,
        };

        string Describe(MigrationSetup setup) => string.Create(
            CultureInfo.InvariantCulture,
            $"{setup.Pods:N0} pods ({setup.Pods * samples.AverageBytes / 1e6:N0} MB) and {setup.Leases:N0} leases");
    }

    private static TargetRow[] GetTargets(string column, IReadOnlyDictionary<string, double> results)
    {
        return
        [
            AtMost(0, MigrationRound.FailedPuts), AtMost(1, MigrationRound.Lag), AtMost(5, MigrationRound.Pause),
            AtMost(512, MigrationRound.Memory),
        ];

        TargetRow AtMost(double limit, string title) => TargetRow.AtMost(limit, $"{column}: {title}", new([results[title]]));
    }
}
