// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Planning;

namespace Raft.Operator.Effects.Status;

/// <summary>
/// Records the identity of a cluster in write-once fields of its status. The resource is read directly from the API server, and its
/// resource version is used as a precondition for the write. If two operators act at the same time, at most one of them succeeds.
/// </summary>
internal sealed class IdentityRecorder(IKubernetesClient kubernetes)
{
    /// <summary>A dedicated field manager for the write-once fields, so that <see cref="StatusWriter"/> cannot remove them.</summary>
    private const string FieldManager = "raft-operator-identity";

    /// <summary>Reads the resource from the API server.</summary>
    /// <exception cref="StepRejectedException">The resource was deleted and recreated with the same name.</exception>
    public async Task<RaftCluster> ReadAsync(RaftCluster cluster, CancellationToken cancellationToken)
    {
        var live = await kubernetes.ApiClient.CustomObjects.GetNamespacedCustomObjectAsync<RaftCluster>(
            RaftCluster.Group, RaftCluster.Version, cluster.Metadata.NamespaceProperty, RaftCluster.Plural, cluster.Metadata.Name,
            cancellationToken).ConfigureAwait(false);
        return live.Metadata.Uid == cluster.Metadata.Uid
            ? live
            : throw new StepRejectedException($"RaftCluster {cluster.Metadata.Name} was deleted and created again");
    }

    /// <summary>Reads the resource, and verifies that a step planned from <paramref name="planned"/> still applies to it.</summary>
    /// <exception cref="StepRejectedException">The spec, the approval or a recorded field has changed.</exception>
    public async Task<RaftCluster> ReadUnchangedAsync(RaftCluster planned, CancellationToken cancellationToken)
    {
        var live = await ReadAsync(planned, cancellationToken).ConfigureAwait(false);
        return PlanBasis.Of(live) == PlanBasis.Of(planned)
            ? live
            : throw new StepRejectedException($"RaftCluster {planned.Metadata.Name} has changed since the step was planned");
    }

    /// <summary>Records the IDs of a new cluster and its first member.</summary>
    public async Task RecordIdentityAsync(RaftCluster cluster, Step.RecordClusterIdentity step, CancellationToken cancellationToken)
    {
        var live = await ReadAsync(cluster, cancellationToken).ConfigureAwait(false);
        if (live.Status?.ClusterId is { } recorded)
            throw new StepRejectedException($"the status already contains cluster ID {recorded}");
        await WriteAsync(live, Identity(step.ClusterId, step.FirstMemberId), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Records that the cluster has been bootstrapped.</summary>
    public async Task RecordBootstrappedAsync(RaftCluster cluster, Step.RecordBootstrapped step, CancellationToken cancellationToken)
    {
        var live = await ReadAsync(cluster, cancellationToken).ConfigureAwait(false);
        if (live.Status?.ClusterId is { } recorded && recorded != step.ClusterId.ToString())
            throw new StepRejectedException($"the status contains cluster ID {recorded}, not {step.ClusterId}");
        if (live.Status?.Bootstrapped == true)
            return;
        var status = Identity(step.ClusterId, step.FirstMemberId);
        status["bootstrapped"] = true;
        if (step.StartsMirror)
            status["mirroring"] = true;
        if (step.FormerIds.Count > 0)
            status["formerClusterIds"] = ToJson(step.FormerIds);
        await WriteAsync(live, status, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Records that the migration from etcd has ended.</summary>
    /// <param name="live">The result of <see cref="ReadUnchangedAsync"/>.</param>
    public Task RecordMirrorEndedAsync(RaftCluster live, CancellationToken cancellationToken) =>
        WriteAsync(live, new JsonObject { ["mirroring"] = false }, cancellationToken);

    /// <summary>Records the next state of a recovery. This is the only method that replaces a recorded cluster ID.</summary>
    /// <param name="live">The result of <see cref="ReadUnchangedAsync"/>.</param>
    public Task RecordRecoveryAsync(RaftCluster live, RecoveryStep.RecordRecovery step, CancellationToken cancellationToken)
    {
        JsonObject status = [];
        if (step.Identity is { } identity)
        {
            status = Identity(identity.ClusterId, identity.MemberId);
            status["formerClusterIds"] = ToJson(
                (live.Status.FormerClusterIds ?? []).Append(live.Status.ClusterId!).Except([identity.ClusterId.ToString()]).ToList());
        }

        status["recovery"] = ToJson(step.Next);
        if (step.InPlace is { } restore)
            status["restoreInPlace"] = ToJson(restore);
        return WriteAsync(live, status, cancellationToken);
    }

    /// <param name="live">The result of <see cref="ReadUnchangedAsync"/>.</param>
    public Task RecordInPlaceAsync(RaftCluster live, InPlaceStatus restore, CancellationToken cancellationToken) =>
        WriteAsync(live, new JsonObject { ["restoreInPlace"] = ToJson(restore) }, cancellationToken);

    /// <param name="live">The result of <see cref="ReadUnchangedAsync"/>.</param>
    public Task RecordFencedVolumesAsync(RaftCluster live, IReadOnlyList<FencedVolume> volumes, CancellationToken cancellationToken) =>
        WriteAsync(live, new JsonObject { ["fencedVolumes"] = ToJson(volumes) }, cancellationToken);

    private static JsonObject Identity(ClusterId clusterId, MemberId firstMember) =>
        new() { ["clusterId"] = clusterId.ToString(), ["firstMemberId"] = firstMember.ToString() };

    /// <summary>Unlike <see cref="KubernetesJson"/>, writes null values, which remove the fields in a merge patch.</summary>
    private static JsonNode? ToJson<T>(T value) => JsonSerializer.SerializeToNode(value, JsonSerializerOptions.Web);

    private Task<RaftCluster> WriteAsync(RaftCluster live, JsonObject status, CancellationToken cancellationToken)
    {
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject { ["uid"] = live.Metadata.Uid, ["resourceVersion"] = live.Metadata.ResourceVersion },
            ["status"] = status,
        };
        return kubernetes.ApiClient.CustomObjects.PatchNamespacedCustomObjectStatusAsync<RaftCluster>(
            new V1Patch(patch.ToJsonString(), V1Patch.PatchType.MergePatch), RaftCluster.Group, RaftCluster.Version,
            live.Metadata.NamespaceProperty, RaftCluster.Plural, live.Metadata.Name, fieldManager: FieldManager,
            cancellationToken: cancellationToken);
    }
}
