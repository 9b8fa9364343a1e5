// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Text.Json.Nodes;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Execution;

/// <summary>Writes objects with server-side apply or merge patches, which preserve the fields owned by other field managers.</summary>
internal sealed class ObjectWriter(IKubernetesClient kubernetes, LiveObjects live, Expectations expectations)
{
    private const string FieldManager = "raft-operator";

    /// <summary>Creates an object. The operator becomes the owner of all fields that the object contains.</summary>
    /// <remarks>
    /// Server-side apply cannot require that the object does not exist yet. If another client creates the object after the existence check,
    /// the API server still rejects conflicting values because the apply is not forced. A ServiceAccount and an empty Secret have no fields
    /// that could conflict, so they are created with a POST request.
    /// </remarks>
    /// <exception cref="StepRejectedException">
    /// An object with this name already exists. It is left unchanged because it may have a different owner.
    /// </exception>
    public async Task CreateAsync(IKubernetesObject<V1ObjectMeta> target, CancellationToken cancellationToken)
    {
        try
        {
            if (target is V1ServiceAccount account)
            {
                await ExpectAsync(kubernetes.ApiClient.CoreV1.CreateNamespacedServiceAccountAsync(
                    account, account.Namespace(), fieldManager: FieldManager, cancellationToken: cancellationToken)).ConfigureAwait(false);
                return;
            }

            if (target is V1Secret secret)
            {
                await ExpectAsync(kubernetes.ApiClient.CoreV1.CreateNamespacedSecretAsync(
                    secret, secret.Namespace(), fieldManager: FieldManager, cancellationToken: cancellationToken)).ConfigureAwait(false);
                return;
            }

            if (!await ExistsAsync(target, cancellationToken).ConfigureAwait(false))
            {
                await ApplyAsync(target, uid: null, cancellationToken).ConfigureAwait(false);
                return;
            }
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.Conflict)
        {
        }

        throw new StepRejectedException($"{target.Kind} {target.Metadata.Name} already exists");
    }

    /// <summary>Updates an object, overriding conflicting values from other field managers. Fails if the UID does not match.</summary>
    public Task UpdateAsync(IKubernetesObject<V1ObjectMeta> target, string uid, CancellationToken cancellationToken) =>
        ApplyAsync(target, uid, cancellationToken);

    /// <summary>
    /// Makes the cluster the owner of an object and removes the adopt-by annotation. Fails if the object has changed since it was read,
    /// because a user may have revoked permission to adopt it.
    /// </summary>
    public Task AdoptAsync(RaftCluster cluster, Ownership target, CancellationToken cancellationToken)
    {
        var (owners, labels) = (target.Owners, Labels.All(cluster));
        // Treat an adopted PVC like a retained PVC: it may contain data, and the retention policy determines its owner.
        if (target.Kind == V1PersistentVolumeClaim.KubeKind)
            labels.Remove(Labels.ClusterUid);
        else
            owners = owners.Add(ObjectBuilder.Owner(cluster, controller: true));
        var change = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["uid"] = target.Uid,
                ["resourceVersion"] = target.ResourceVersion,
                ["ownerReferences"] = JsonNode.Parse(KubernetesJson.Serialize(owners)),
                ["labels"] = JsonNode.Parse(KubernetesJson.Serialize(labels)),
                ["annotations"] = new JsonObject { [Labels.AdoptBy] = null },
            },
        };
        var (name, @namespace) = (target.Name, cluster.Metadata.NamespaceProperty);
        return target.Kind switch
        {
            V1StatefulSet.KubeKind => MergeAsync<V1StatefulSet>(name, @namespace, change, cancellationToken),
            V1Service.KubeKind => MergeAsync<V1Service>(name, @namespace, change, cancellationToken),
            V1ServiceAccount.KubeKind => MergeAsync<V1ServiceAccount>(name, @namespace, change, cancellationToken),
            V1PersistentVolumeClaim.KubeKind => MergeAsync<V1PersistentVolumeClaim>(name, @namespace, change, cancellationToken),
            V1Secret.KubeKind => MergeAsync<V1Secret>(name, @namespace, change, cancellationToken),
            V1PodDisruptionBudget.KubeKind => PatchBudgetAsync(
                name, @namespace, target.ApiVersion, new V1Patch(change.ToJsonString(), V1Patch.PatchType.MergePatch), force: null,
                cancellationToken),
            _ => throw new ArgumentException($"unsupported kind {target.Kind}", nameof(target)),
        };
    }

    /// <summary>Replaces the owners of a Secret, and protects it from pruning. Fails if it has changed since it was read.</summary>
    public Task RetainAsync(
        string @namespace, Ownership secret, IEnumerable<V1OwnerReference> owners, CancellationToken cancellationToken)
    {
        var metadata = new JsonObject
        {
            ["resourceVersion"] = secret.ResourceVersion,
            ["ownerReferences"] = JsonNode.Parse(KubernetesJson.Serialize(owners)),
            ["annotations"] = JsonNode.Parse(KubernetesJson.Serialize(Labels.Unpruned)),
        };
        return MergeAsync<V1Secret>(secret.Name, @namespace, new JsonObject { ["metadata"] = metadata }, cancellationToken);
    }

    /// <summary>Applies a merge patch to an object. Fails if the UID does not match.</summary>
    public Task MergeAsync<T>(string name, string @namespace, string uid, JsonObject change, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        // The UID acts as a precondition: it is immutable, so the API server rejects a patch with a different UID.
        var metadata = change["metadata"] as JsonObject ?? [];
        metadata["uid"] = uid;
        change["metadata"] = metadata;
        return MergeAsync<T>(name, @namespace, change, cancellationToken);
    }

    /// <summary>Annotates a PVC of another cluster. It is the writing cluster that must wait until the cache shows the change.</summary>
    public async Task MarkReplacedAsync(RaftCluster cluster, StandbyStep.MarkReplaced step, CancellationToken cancellationToken)
    {
        var annotations = new JsonObject { [Labels.ReplacedBy] = step.Record.ToString() };
        var change = new JsonObject { ["metadata"] = new JsonObject { ["uid"] = step.ClaimUid, ["annotations"] = annotations } };
        var written = await kubernetes.PatchAsync<V1PersistentVolumeClaim>(
            new V1Patch(change.ToJsonString(), V1Patch.PatchType.MergePatch), step.Claim, cluster.Namespace(), FieldManager,
            cancellationToken: cancellationToken).ConfigureAwait(false);
        expectations.AddWritten(new ObjectKey(cluster.Namespace(), written.GetLabel(Labels.Cluster)), written, ObjectKey.Of(cluster));
    }

    private Task MergeAsync<T>(string name, string @namespace, JsonObject change, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta> =>
        ExpectAsync(kubernetes.PatchAsync<T>(
            new V1Patch(change.ToJsonString(), V1Patch.PatchType.MergePatch), name, @namespace, FieldManager,
            cancellationToken: cancellationToken));

    private async Task<bool> ExistsAsync(IKubernetesObject<V1ObjectMeta> target, CancellationToken cancellationToken)
    {
        var names = new ClusterNames(target.GetLabel(Labels.Cluster), target.Namespace());
        return target switch
        {
            V1StatefulSet => await GetAsync<V1StatefulSet>().ConfigureAwait(false),
            V1Service => await GetAsync<V1Service>().ConfigureAwait(false),
            V1PodDisruptionBudget => await GetAsync<V1PodDisruptionBudget>().ConfigureAwait(false),
            _ => throw new ArgumentException($"unsupported kind {target.Kind}", nameof(target)),
        };

        async Task<bool> GetAsync<T>()
            where T : IKubernetesObject<V1ObjectMeta> =>
            await live.GetAsync<T>(names, target.Metadata.Name, cancellationToken).ConfigureAwait(false) is not null;
    }

    /// <param name="target">The fields to apply.</param>
    /// <param name="uid">
    /// The UID of the existing object, or null for a new object. If it is set, the apply overrides conflicts with other field managers.
    /// </param>
    private Task ApplyAsync(IKubernetesObject<V1ObjectMeta> target, string? uid, CancellationToken cancellationToken)
    {
        var fields = JsonNode.Parse(KubernetesJson.Serialize((object)target))!;
        if (uid is not null)
            fields["metadata"]!["uid"] = uid;
        var patch = ApplyPatch.Of(fields.ToJsonString());
        var force = uid is not null;
        return target switch
        {
            V1StatefulSet => ApplyAsync<V1StatefulSet>(target, patch, force, cancellationToken),
            V1Service => ApplyAsync<V1Service>(target, patch, force, cancellationToken),
            V1ServiceAccount => ApplyAsync<V1ServiceAccount>(target, patch, force, cancellationToken),
            V1PersistentVolumeClaim => ApplyAsync<V1PersistentVolumeClaim>(target, patch, force, cancellationToken),
            V1PodDisruptionBudget => PatchBudgetAsync(
                target.Metadata.Name, target.Metadata.NamespaceProperty, target.ApiVersion, patch, force, cancellationToken),
            _ => throw new ArgumentException($"unsupported kind {target.Kind}", nameof(target)),
        };
    }

    private Task ApplyAsync<T>(IKubernetesObject<V1ObjectMeta> target, V1Patch patch, bool force, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta> => ExpectAsync(kubernetes.PatchAsync<T>(
            patch, target.Metadata.Name, target.Metadata.NamespaceProperty, FieldManager, force, cancellationToken: cancellationToken));

    /// <summary>
    /// Patches a PodDisruptionBudget through the untyped API. The typed client supports only <c>policy/v1</c>, which requires Kubernetes
    /// 1.21.
    /// </summary>
    private Task PatchBudgetAsync(
        string name, string @namespace, string? apiVersion, V1Patch patch, bool? force, CancellationToken cancellationToken) =>
        ExpectAsync(kubernetes.ApiClient.CustomObjects.PatchNamespacedCustomObjectAsync<V1PodDisruptionBudget>(
            patch, "policy", apiVersion == "policy/v1beta1" ? "v1beta1" : "v1", @namespace, "poddisruptionbudgets", name,
            fieldManager: FieldManager, force: force, cancellationToken: cancellationToken));

    /// <summary>
    /// Awaits a write and records an expectation, so that the next reconciliation waits for the cache to reflect the write.
    /// </summary>
    private async Task ExpectAsync<T>(Task<T> write)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var written = await write.ConfigureAwait(false);
        if (written.GetLabel(Labels.Cluster) is { } cluster)
            expectations.AddWritten(new ObjectKey(written.Metadata.NamespaceProperty, cluster), written);
    }
}
