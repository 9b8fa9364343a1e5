// SPDX-License-Identifier: Apache-2.0

using Raft.Metrics;
using Raft.Server.Limits;

namespace Raft.Server.Monitoring.Metrics;

/// <summary>Exports each row of the <see cref="LimitTable"/>.</summary>
internal sealed class LimitMetrics : IDisposable
{
    /// <summary>The need of a single call shows for one to two of these periods, so that a scrape sees it.</summary>
    private static readonly TimeSpan NeedPeriod = TimeSpan.FromMinutes(2);

    private readonly ITimer _forgetting;

    public LimitMetrics(LimitTable limits, TimeProvider time)
    {
        _forgetting = time.CreateTimer(
            _ => limits.All.ToList().ForEach(static limit => limit.ForgetOldNeeds()), state: null, NeedPeriod, NeedPeriod);
        string[] labels = ["limit"];
        All.ObserveGauges(
            "raft_server_limit_used", "Use of a limit, in its unit. For a limit on each call, the most that a call has needed recently.",
            labels, Read(static limit => limit.Used));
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

    public void Dispose() => _forgetting.Dispose();
}
