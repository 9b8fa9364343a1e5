// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Logging;
using Raft.Metrics;

namespace Raft.Operator.Extensions.Caching;

/// <summary>Logs and counts the cases in which the operator had to restart its own progress.</summary>
internal sealed class Recoveries(MetricSet metrics, ILogger<Recoveries> logger)
{
    private readonly MetricFamily<Counter> _count = metrics.Counters(
        "raft_operator_recoveries_total", "Lost queue entries, hanging reconciliations and missed events that were repaired.", "cause");

    public void LostEntry(Type type, ObjectKey key) => Add("lost_entry", "A due reconciliation has not run; queueing it again", type, key);

    public void Deadline(Type type, ObjectKey key) => Add("deadline", "A reconciliation has not ended; canceling it", type, key);

    public void MissedEvent(Type type, ObjectKey key) => Add("missed_event", "A cache has missed a change; reloading it", type, key);

    private void Add(string cause, string problem, Type type, ObjectKey key)
    {
        _count.With(cause).Add(1);
        logger.LogWarning("{Problem}: {Type} {Key}", problem, type.Name, key);
    }
}
