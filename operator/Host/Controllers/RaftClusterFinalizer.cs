// SPDX-License-Identifier: Apache-2.0

using k8s.Autorest;
using k8s.Models;
using KubeOps.Abstractions.Reconciliation;
using KubeOps.Abstractions.Reconciliation.Finalizer;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects.Execution;
using Raft.Operator.Extensions.LeaderElection;
using Raft.Operator.Extensions.Reconciliation;
using Raft.Operator.Planning;

namespace Raft.Operator.Host.Controllers;

/// <summary>
/// Makes a deleted cluster the owner of its PVCs if <c>spec.storage.retention.whenDeleted</c> is <c>Delete</c>, so that Kubernetes deletes
/// them too. After a timeout, the finalizer is removed even if the owner references could not be set: a leftover PVC is better than a
/// resource that cannot be deleted.
/// </summary>
internal sealed class RaftClusterFinalizer(
    IKubernetesClient client, IStepExecutor executor, Leadership leadership, TimeProvider time, ILogger<RaftClusterFinalizer> logger)
    : IEntityFinalizer<RaftCluster>
{
    /// <summary>Name of the finalizer in <c>metadata.finalizers</c>.</summary>
    public const string Identifier = "raft.io/volumes";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    public Task<ReconciliationResult<RaftCluster>> FinalizeAsync(RaftCluster entity, CancellationToken cancellationToken) =>
        leadership.RunAsync(entity, FinalizeAsLeaderAsync, cancellationToken);

    private async Task<ReconciliationResult<RaftCluster>> FinalizeAsLeaderAsync(RaftCluster entity, CancellationToken cancellationToken)
    {
        if (entity.Spec.Storage.Retention.WhenDeleted == VolumeRetentionSpec.Delete
            && await AdoptClaimsAsync(entity, cancellationToken) is { } error)
        {
            if (time.GetUtcNow() - entity.Metadata.DeletionTimestamp < Timeout)
                return ReconciliationResult<RaftCluster>.Failure(entity, error, requeueAfter: RetryInterval);
            logger.LogError(
                "Failed to mark the PVCs of {Namespace}/{Cluster} for deletion; delete the remaining PVCs manually: {Error}",
                entity.Metadata.NamespaceProperty, entity.Metadata.Name, error);
        }

        try
        {
            // Remove the finalizer with a patch. KubeOps would update the whole resource, which the operator's RBAC rules do not allow.
            return ReconciliationResult<RaftCluster>.Success(
                await FinalizerPatch.DetachAsync(client, entity, Identifier, cancellationToken));
        }
        catch (Exception failure) when (failure is HttpOperationException or HttpRequestException)
        {
            return ReconciliationResult<RaftCluster>.Failure(entity, failure.Message, failure, RetryInterval);
        }
    }

    /// <summary>Makes the cluster the owner of all its PVCs. Returns the first error, or null on success.</summary>
    private async Task<string?> AdoptClaimsAsync(RaftCluster cluster, CancellationToken cancellationToken)
    {
        try
        {
            string? firstError = null;
            var claims = await client.ListAsync<V1PersistentVolumeClaim>(
                cluster.Metadata.NamespaceProperty, $"{Labels.ClusterUid}={cluster.Metadata.Uid}", cancellationToken: cancellationToken);
            foreach (var claim in claims)
            {
                if (claim.Metadata.OwnerReferences?.Any(owner => owner.Uid == cluster.Metadata.Uid) == true)
                    continue;
                var step = new Step.AdoptVolumeClaim("the cluster is being deleted", claim.Metadata.Name, claim.Metadata.Uid, Owned: true);
                var error = await executor.ExecuteAsync(cluster, step, cancellationToken);
                firstError ??= error;
            }

            return firstError;
        }
        catch (Exception error) when (error is HttpOperationException or HttpRequestException)
        {
            return error.Message;
        }
    }
}
