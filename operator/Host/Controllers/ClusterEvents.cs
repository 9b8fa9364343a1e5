// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Events;
using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Host.Controllers;

/// <summary>Publishes executed steps and condition changes as Kubernetes events on the RaftCluster.</summary>
internal sealed class ClusterEvents(EventPublisher publish)
{
    /// <param name="cluster">The cluster.</param>
    /// <param name="step">The executed step.</param>
    /// <param name="error">The error message, or null if the step succeeded.</param>
    /// <param name="cancellationToken">Cancels the request to the API server.</param>
    public Task PublishStepAsync(RaftCluster cluster, Step step, string? error, CancellationToken cancellationToken) => error is null
        ? publish(cluster, step.GetType().Name, step.Reason, EventType.Normal, cancellationToken)
        : publish(cluster, $"{step.GetType().Name}Failed", $"{step.Reason}; failed: {error}", EventType.Warning, cancellationToken);

    public async Task PublishConditionsAsync(RaftCluster cluster, RaftClusterStatus newStatus, CancellationToken cancellationToken)
    {
        foreach (var (isWarning, reason, message) in EventReport.Compare(cluster.Status, newStatus))
            await publish(cluster, reason, message, isWarning ? EventType.Warning : EventType.Normal, cancellationToken);
    }
}
