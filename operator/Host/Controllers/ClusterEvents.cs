// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Events;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Events;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Host.Controllers;

/// <summary>Publishes executed steps and condition changes as Kubernetes events on the RaftCluster.</summary>
internal sealed class ClusterEvents(EventThrottle events)
{
    public Task PublishStepAsync(RaftCluster cluster, Step step, CancellationToken cancellationToken) =>
        events.PublishAsync(
            cluster, step.EventReason, step.Reason, step.IsWarning ? EventType.Warning : EventType.Normal, cancellationToken);

    /// <summary>
    /// Publishes an event for a failed step. Only repeated failures produce warnings, because a healthy leader can briefly reject a
    /// membership change, for example until the learner's latest acknowledgement arrives.
    /// </summary>
    public Task PublishFailureAsync(RaftCluster cluster, Step step, string error, bool isRepeated, CancellationToken cancellationToken) =>
        events.PublishAsync(
            cluster, $"{step.GetType().Name}Failed", $"{step.Reason}; failed: {error}", isRepeated ? EventType.Warning : EventType.Normal,
            cancellationToken);

    public async Task PublishConditionsAsync(RaftCluster cluster, RaftClusterStatus newStatus, CancellationToken cancellationToken)
    {
        foreach (var (isWarning, reason, message) in EventReport.Compare(cluster.Status, newStatus))
            await events.PublishAsync(cluster, reason, message, isWarning ? EventType.Warning : EventType.Normal, cancellationToken);
    }
}
