// SPDX-License-Identifier: Apache-2.0

using Raft.Metrics;
using Raft.Server.Limits;

namespace Raft.Server.Metrics;

/// <summary>Exports each row of the <see cref="LimitTable"/>.</summary>
internal sealed class LimitMetrics
{
    public LimitMetrics(LimitTable limits)
    {
        string[] labels = ["limit"];
        All.ObserveGauges(
            "raft_server_limit_used", "Use of a limit, in its unit. For a limit on each call, the most that a call has needed.", labels,
            Read(static limit => limit.Used));
        All.ObserveGauges("raft_server_limit_capacity", "Capacity of a limit, in its unit.", labels, Read(static limit => limit.Capacity));
        All.ObserveCounters(
            "raft_server_limit_wait_seconds_total", "Time that calls have waited at a limit.", labels,
            Read(static limit => limit.Waited.TotalSeconds));
        All.ObserveCounters(
            "raft_server_limit_refusals_total", "Calls, watches and connections that a limit has refused or ended.", labels,
            Read(static limit => limit.Refusals));

        Func<IEnumerable<(string[], double)>> Read(Func<Limit, double> value) =>
            () => limits.All.Select(limit => (new[] { limit.Name }, value(limit)));
    }

    public MetricSet All { get; } = new();
}
