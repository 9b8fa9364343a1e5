// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.Metrics;

namespace Raft.Operator.Extensions.Caching;

/// <summary>Counts watch restarts and expired expectations.</summary>
internal sealed class CacheMetrics
{
    private readonly Counter<long> _watchRestarts;
    private readonly Counter<long> _expiredExpectations;

    public CacheMetrics(IMeterFactory factory)
    {
        var meter = factory.Create("Raft.Operator");
        _watchRestarts = meter.CreateCounter<long>(
            "raft.operator.watch.restarts", description: "Watches of the API server that failed and were restarted, by type and reason.");
        _expiredExpectations = meter.CreateCounter<long>(
            "raft.operator.expectations.expired",
            description: "Writes of the operator that its caches had not received after 30 seconds, by type.");
    }

    public void WatchRestarted(string type, string reason) =>
        _watchRestarts.Add(1, new KeyValuePair<string, object?>("type", type), new KeyValuePair<string, object?>("reason", reason));

    public void ExpectationExpired(string type) => _expiredExpectations.Add(1, new KeyValuePair<string, object?>("type", type));
}
