// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Reads the evidence that a move or a restore in place will get its volumes.</summary>
internal sealed class VolumeTrialReader(IKubernetesClient kubernetes, TimeProvider time)
{
    public async Task<VolumeTrialView> ReadAsync(RaftCluster cluster, CancellationToken cancellationToken)
    {
        var isMoving = RecordedProgress.Of(cluster).HasMoveBegun;
        if (!(isMoving || cluster.Status?.RestoreInPlace.IsOpen() == true) || SpecValidator.Validate(cluster).Count > 0)
            return new();

        var name = VolumeTrialBuilder.NameOf(cluster);
        if (await kubernetes.GetAsync<V1Pod>(name, cluster.Namespace(), cancellationToken).ConfigureAwait(false) is not { } pod
            || pod.DeletionTimestamp() is not null || !Ownership.Of(pod).IsOwnedBy(cluster))
        {
            // A move replaces one volume at a time, and a restore all of them.
            return isMoving
                ? await ReadAvailableAsync(cluster, cluster.GetAnnotation(Labels.ApproveMove), 1, cancellationToken).ConfigureAwait(false)
                : await ReadAvailableAsync(cluster, InPlaceRequest.TrialFor(cluster), cluster.Spec.Replicas, cancellationToken)
                    .ConfigureAwait(false);
        }

        // The kubelet starts a container only after it has mounted the volume.
        var hasStarted = (pod.Status?.ContainerStatuses ?? []).Any(one => one.State is { Running: { } } or { Terminated.ExitCode: 0 });
        var isLate = !hasStarted && time.GetUtcNow() - PodView.Utc(pod.CreationTimestamp()) >= ClusterGrowth.FirstPatience;
        return new(pod.Uid(), pod.GetAnnotation(Labels.ApproveMove), hasStarted, isLate
            ? $"check the storage class and its provisioner, and see kubectl describe pod -n {cluster.Namespace()} {name}"
            : null);
    }

    /// <summary>A trial would use up a volume that was created by hand, because such a volume is not available again afterwards.</summary>
    private async Task<VolumeTrialView> ReadAvailableAsync(
        RaftCluster cluster, string? approval, int needed, CancellationToken cancellationToken)
    {
        if (string.IsNullOrEmpty(approval))
            return new();

        var available = await CountAvailableAsync(cluster, cancellationToken).ConfigureAwait(false);
        var areTooFew = available > 0 && available < needed;
        var problem = areTooFew ? $"only {available} of {needed} persistent volumes are available; create more" : null;
        return new(PodUid: null, approval, available >= needed, problem);
    }

    private async Task<int> CountAvailableAsync(RaftCluster cluster, CancellationToken cancellationToken)
    {
        try
        {
            var wanted = ClaimSettings.Of(cluster);
            var volumes = await kubernetes.ApiClient.CoreV1
                .ListPersistentVolumeAsync(resourceVersion: "0", cancellationToken: cancellationToken).ConfigureAwait(false);
            var classes = volumes.Items
                .Where(one => one is { Status.Phase: "Available", Spec: { ClaimRef: null, VolumeMode: not "Block" } spec }
                    && spec.AccessModes.Contains("ReadWriteOnce") && spec.Capacity["storage"].ToDecimal() >= wanted.Bytes)
                .CountBy(one => one.Spec.StorageClassName ?? "");
            foreach (var (name, count) in classes)
            {
                var isWanted = cluster.Spec.Storage.StorageClassName is null
                    ? await StorageClassReader.IsDefaultAsync(kubernetes.ApiClient, name, cancellationToken).ConfigureAwait(false) == true
                    : name == wanted.Class;
                if (isWanted)
                    return count;
            }

            return 0;
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.Forbidden)
        {
            return 0;
        }
    }
}
