// SPDX-License-Identifier: Apache-2.0

using Raft.Metrics;

namespace Raft.Operator.Extensions.Caching;

/// <summary>Counts watch restarts and expired expectations.</summary>
internal sealed class CacheMetrics(MetricSet metrics)
{
    private readonly MetricFamily<Counter> _watchRestarts = metrics.Counters(
        "raft_operator_watch_restarts_total", "API server watches that failed and were restarted.", "type", "reason");

    private readonly MetricFamily<Counter> _expiredExpectations = metrics.Counters(
        "raft_operator_expectations_expired_total", "Changes that the operator's caches did not reflect in time.", "type");

    public void WatchRestarted(string type, string reason) => _watchRestarts.With(type, reason).Add(1);

    public void ExpectationExpired(string type) => _expiredExpectations.With(type).Add(1);
}
