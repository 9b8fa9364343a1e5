// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Text.Json.Nodes;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Planning;

namespace Raft.Operator.Effects.Execution;

/// <summary>Annotates PVCs and changes the reclaim policy of their persistent volumes.</summary>
internal sealed class VolumeWriter(IKubernetesClient kubernetes, ObjectWriter writer)
{
    /// <summary>Records the member whose data a volume contains.</summary>
    public Task AssignAsync(
        RaftCluster cluster, string claim, string uid, ClusterId clusterId, MemberId memberId, CancellationToken cancellationToken) =>
        AnnotateAsync(
            cluster, claim, uid, new JsonObject { [Labels.ClusterId] = clusterId.ToString(), [Labels.MemberId] = memberId.ToString() },
            cancellationToken);

    public Task AnnotateAsync(RaftCluster cluster, string claim, string uid, JsonObject annotations, CancellationToken cancellationToken) =>
        writer.MergeAsync<V1PersistentVolumeClaim>(
            claim, cluster.Namespace(), uid, new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } },
            cancellationToken);

    /// <summary>Ensures that the persistent volume, if there is one, outlives its PVC.</summary>
    public async Task RetainAsync(RaftCluster cluster, string claim, string uid, CancellationToken cancellationToken)
    {
        if (await FindVolumeAsync(cluster, claim, uid, cancellationToken).ConfigureAwait(false) is { } volume)
            await SetReclaimPolicyAsync(volume, "Retain", cancellationToken).ConfigureAwait(false);
        await AnnotateAsync(cluster, claim, uid, new JsonObject { [Labels.Retained] = "true" }, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Restores the original reclaim policy, unless a user has deleted the volume or has bound it to another PVC.</summary>
    public async Task ReleaseAsync(RaftCluster cluster, FencedVolume fenced, CancellationToken cancellationToken)
    {
        // Release only this cluster's volumes. Otherwise, a user who can write the cluster's status could delete other workloads' volumes.
        if (await FindBoundAsync(fenced.Name, fenced.ClaimUid, cancellationToken).ConfigureAwait(false) is { } volume
            && volume.Spec.ClaimRef.NamespaceProperty == cluster.Namespace()
            && ClusterNames.Of(cluster).ClaimOrdinal(volume.Spec.ClaimRef.Name) is not null)
            await SetReclaimPolicyAsync(volume, fenced.ReclaimPolicy, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns the persistent volume of a PVC, or null if it has none.</summary>
    /// <exception cref="StepRejectedException">The PVC has a different UID.</exception>
    public async Task<V1PersistentVolume?> FindVolumeAsync(
        RaftCluster cluster, string claim, string uid, CancellationToken cancellationToken)
    {
        var live = await kubernetes.ApiClient.CoreV1.ReadNamespacedPersistentVolumeClaimAsync(
            claim, cluster.Namespace(), cancellationToken: cancellationToken).ConfigureAwait(false);
        if (live.Metadata.Uid != uid)
            throw new StepRejectedException($"PVC {claim} has been replaced");
        return live.Spec.VolumeName is { Length: > 0 } name
            ? await FindBoundAsync(name, uid, cancellationToken).ConfigureAwait(false)
            : null;
    }

    /// <summary>Returns the volume if it is bound to the given PVC, or null.</summary>
    /// <remarks>A PVC can name any volume, so only the volume's own reference proves that it belongs to this cluster.</remarks>
    private async Task<V1PersistentVolume?> FindBoundAsync(string name, string claimUid, CancellationToken cancellationToken)
    {
        try
        {
            var volume = await kubernetes.ApiClient.CoreV1.ReadPersistentVolumeAsync(name, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            return volume.Spec.ClaimRef?.Uid == claimUid ? volume : null;
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    private Task<V1PersistentVolume> SetReclaimPolicyAsync(V1PersistentVolume volume, string policy, CancellationToken cancellationToken)
    {
        var change = new JsonObject
        {
            ["metadata"] = new JsonObject { ["uid"] = volume.Metadata.Uid, ["resourceVersion"] = volume.Metadata.ResourceVersion },
            ["spec"] = new JsonObject { ["persistentVolumeReclaimPolicy"] = policy },
        };
        return kubernetes.ApiClient.CoreV1.PatchPersistentVolumeAsync(
            new V1Patch(change.ToJsonString(), V1Patch.PatchType.MergePatch), volume.Metadata.Name, cancellationToken: cancellationToken);
    }
}
