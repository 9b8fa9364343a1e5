// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;

namespace Raft.Operator.Effects.Status;

/// <summary>
/// Writes the derived status with server-side apply. The patch omits the write-once fields, which belong to the field manager of
/// <see cref="IdentityRecorder"/>. Therefore, a status that was derived from a stale copy of the resource cannot remove them.
/// </summary>
internal sealed class StatusWriter(IKubernetesClient kubernetes) : IStatusWriter
{
    private const string FieldManager = "raft-operator-status";

    public async Task<bool> WriteAsync(RaftCluster cluster, RaftClusterStatus status, bool isTransient, CancellationToken cancellationToken)
    {
        var derived = Derived(status);
        if (cluster.Status is { } previous
            && JsonNode.DeepEquals(Comparable(Derived(previous), isTransient), Comparable(Derived(status), isTransient)))
            return false;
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
            ["status"] = derived,
        };
        await kubernetes.ApiClient.CustomObjects.PatchNamespacedCustomObjectStatusAsync<RaftCluster>(
            new V1Patch(patch.ToJsonString(), V1Patch.PatchType.ApplyPatch), RaftCluster.Group, RaftCluster.Version,
            cluster.Metadata.NamespaceProperty, RaftCluster.Plural, cluster.Metadata.Name,
            fieldManager: FieldManager, force: true, cancellationToken: cancellationToken).ConfigureAwait(false);
        return true;
    }

    /// <summary>
    /// Prepares a status for comparison. For a transient status, removes the <c>Progressing=True</c> condition, so that a change to this
    /// condition alone does not cause a write.
    /// </summary>
    private static JsonObject Comparable(JsonObject status, bool isTransient)
    {
        if (isTransient && status["conditions"] is JsonArray conditions)
            conditions.RemoveAll(condition => (string?)condition!["type"] == ConditionTypes.Progressing && (string?)condition["status"] == "True");
        return status;
    }

    private static JsonObject Derived(RaftClusterStatus status)
    {
        var json = JsonNode.Parse(KubernetesJson.Serialize(status))!.AsObject();
        foreach (var writeOnce in new[] { "clusterId", "formerClusterIds", "firstMemberId", "bootstrapped" })
            json.Remove(writeOnce);
        return json;
    }
}
