// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using k8s;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;

namespace Raft.Operator.Effects.Status;

/// <summary>
/// Writes the derived status with server-side apply. The patch omits the write-once fields, which belong to the field manager of
/// <see cref="IdentityRecorder"/>. Therefore, a status that was derived from a stale copy of the resource cannot remove them.
/// </summary>
/// <remarks>
/// Optional objects in the derived status must be atomic. Otherwise, Kubernetes 1.20 replaces an omitted object with null, and then rejects
/// the patch.
/// </remarks>
internal sealed class StatusWriter(IKubernetesClient kubernetes) : IStatusWriter
{
    private const string FieldManager = "raft-operator-status";

    private static readonly string[] RecordedFields =
    [
        "clusterId", "formerClusterIds", "firstMemberId", "bootstrapped", "mirroring", "recovery", "restoreInPlace", "fencedVolumes",
        "access", "hasQuotas",
    ];

    private static readonly string[] InformationalFields =
        ["replicas", "readyReplicas", "updatedReplicas", "faultTolerance", "currentVersion", "clusterVersion"];

    public async Task<bool> WriteAsync(RaftCluster cluster, RaftClusterStatus status, bool isTransient, CancellationToken cancellationToken)
    {
        if (cluster.Status is { } previous && JsonNode.DeepEquals(Comparable(previous, isTransient), Comparable(status, isTransient)))
            return false;
        await ApplyAsync(cluster, Derived(status), cancellationToken).ConfigureAwait(false);
        return true;
    }

    private async Task ApplyAsync(RaftCluster cluster, JsonObject status, CancellationToken cancellationToken)
    {
        var patch = new JsonObject
        {
            ["apiVersion"] = cluster.ApiVersion,
            ["kind"] = cluster.Kind,
            ["metadata"] = new JsonObject
            {
                ["name"] = cluster.Metadata.Name,
                ["namespace"] = cluster.Metadata.NamespaceProperty,
                ["uid"] = cluster.Metadata.Uid,
            },
            ["status"] = status,
        };
        await kubernetes.ApiClient.CustomObjects.PatchNamespacedCustomObjectStatusAsync<RaftCluster>(
            ApplyPatch.Of(patch.ToJsonString()), RaftCluster.Group, RaftCluster.Version,
            cluster.Metadata.NamespaceProperty, RaftCluster.Plural, cluster.Metadata.Name,
            fieldManager: FieldManager, force: true, cancellationToken: cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Prepares a status for comparison. For a transient status, removes the informational fields, so that they do not cause a write
    /// before every step. The member IDs and the condition reasons remain, because later reconciliations depend on them.
    /// </summary>
    private static JsonObject Comparable(RaftClusterStatus status, bool isTransient)
    {
        var json = Derived(status);
        foreach (var member in json["members"]?.AsArray() ?? [])
            member!.AsObject().Remove("appliedIndex"); // it changes with every write to the cluster
        if (!isTransient)
            return json;
        foreach (var informational in InformationalFields)
            json.Remove(informational);
        json["members"] = string.Join(',', (status.Members ?? []).Select(member => member.Id).OfType<string>());
        json["actions"] = string.Join(',', (status.Actions ?? []).Select(action => $"{action.Kind} {action.Member}"));
        json["conditions"] = string.Join(',', (status.Conditions ?? [])
            .Where(condition => condition is not { Type: ConditionTypes.Progressing, Status: "True" })
            .Select(condition => $"{condition.Type} {condition.Status} {condition.Reason}"));
        return json;
    }

    private static JsonObject Derived(RaftClusterStatus status)
    {
        var json = JsonNode.Parse(KubernetesJson.Serialize(status))!.AsObject();
        foreach (var recorded in RecordedFields)
            json.Remove(recorded);
        return json;
    }
}
