// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning;

namespace Raft.Operator.Effects.Execution;

/// <summary>Deletes objects with their UID as a precondition, so that a repeated step cannot delete a replacement.</summary>
internal sealed class ObjectDeleter(IKubernetesClient kubernetes, Expectations expectations)
{
    public Task DeletePodAsync(RaftCluster cluster, string name, string uid, bool force, CancellationToken cancellationToken) =>
        CompleteDeletionAsync<V1Pod>(cluster, name, uid, kubernetes.ApiClient.CoreV1.DeleteNamespacedPodAsync(
            name, cluster.Namespace(), DeleteOptions(uid, graceSeconds: force ? 0 : null), cancellationToken: cancellationToken));

    public Task DeleteClaimAsync(RaftCluster cluster, string name, string uid, CancellationToken cancellationToken) =>
        CompleteDeletionAsync<V1PersistentVolumeClaim>(
            cluster, name, uid, kubernetes.ApiClient.CoreV1.DeleteNamespacedPersistentVolumeClaimAsync(
                name, cluster.Namespace(), DeleteOptions(uid), cancellationToken: cancellationToken));

    public Task DeleteSecretAsync(RaftCluster cluster, string name, string uid, CancellationToken cancellationToken) =>
        CompleteDeletionAsync<V1Secret>(cluster, name, uid, kubernetes.ApiClient.CoreV1.DeleteNamespacedSecretAsync(
            name, cluster.Namespace(), DeleteOptions(uid), cancellationToken: cancellationToken));

    /// <summary>Deletes a StatefulSet, but keeps its pods.</summary>
    public Task OrphanStatefulSetAsync(RaftCluster cluster, string name, string uid, CancellationToken cancellationToken) =>
        CompleteDeletionAsync<V1StatefulSet>(cluster, name, uid, kubernetes.ApiClient.AppsV1.DeleteNamespacedStatefulSetAsync(
            name, cluster.Namespace(), DeleteOptions(uid, propagation: "Orphan"), cancellationToken: cancellationToken));

    public Task DeleteBudgetAsync(RaftCluster cluster, Step.DeleteDisruptionBudget budget, CancellationToken cancellationToken) =>
        CompleteDeletionAsync<V1PodDisruptionBudget>(
            cluster, budget.Name, budget.Uid, kubernetes.ApiClient.CustomObjects.DeleteNamespacedCustomObjectAsync(
                "policy", budget.PolicyV1 ? "v1" : "v1beta1", cluster.Namespace(), "poddisruptionbudgets", budget.Name,
                DeleteOptions(budget.Uid), cancellationToken: cancellationToken));

    private static V1DeleteOptions DeleteOptions(string uid, string? propagation = null, long? graceSeconds = null) => new()
    {
        Preconditions = new V1Preconditions { Uid = uid },
        PropagationPolicy = propagation,
        GracePeriodSeconds = graceSeconds,
    };

    /// <summary>
    /// Awaits a deletion and records an expectation for it. Also succeeds if the object has already been deleted or recreated.
    /// </summary>
    private async Task CompleteDeletionAsync<T>(RaftCluster cluster, string name, string uid, Task deletion)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            await deletion.ConfigureAwait(false);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
        {
        }

        expectations.AddDeleted<T>(ObjectKey.Of(cluster), name, uid);
    }
}
