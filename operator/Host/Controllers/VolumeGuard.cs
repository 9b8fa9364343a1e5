// SPDX-License-Identifier: Apache-2.0

using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Reconciliation;
using Raft.Operator.Planning;

namespace Raft.Operator.Host.Controllers;

/// <summary>
/// Attaches <see cref="RaftClusterFinalizer"/> only while PVCs without an owner reference can exist. A cluster in a steady state has no
/// finalizer, so it can be deleted even if the operator has been uninstalled.
/// </summary>
internal sealed class VolumeGuard(IKubernetesClient client)
{
    /// <summary>Attaches or detaches the finalizer. Returns the updated resource, or the same instance if nothing has changed.</summary>
    public Task<RaftCluster> UpdateFinalizerAsync(RaftCluster cluster, Step nextStep, CancellationToken cancellationToken)
    {
        var deletesVolumes = cluster.Spec.Storage.Retention.WhenDeleted == VolumeRetentionSpec.Delete;
        if (deletesVolumes && nextStep.Changes)
            return FinalizerPatch.AttachAsync(client, cluster, RaftClusterFinalizer.Identifier, cancellationToken);
        // Leave the finalizer unchanged during a wait step, because a new PVC can appear at any time.
        return deletesVolumes && nextStep is Step.Wait
            ? Task.FromResult(cluster)
            : FinalizerPatch.DetachAsync(client, cluster, RaftClusterFinalizer.Identifier, cancellationToken);
    }
}
