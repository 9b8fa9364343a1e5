// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using k8s;
using k8s.Models;
using KubeOps.Abstractions.Rbac;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects;
using Raft.Operator.Effects.Access;
using Raft.Operator.Host.Options;
using Raft.Operator.Planning.Access;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Host.Access;

/// <summary>Reconciles who can access a cluster: its NetworkPolicy, authentication, users and roles.</summary>
[EntityRbac(typeof(RaftUser), Verbs = RbacVerb.List | RbacVerb.Watch | RbacVerb.Patch)]
[EntityRbac(typeof(RaftRole), Verbs = RbacVerb.List | RbacVerb.Watch)]
[EntityRbac(typeof(V1NetworkPolicy), Verbs = RbacVerb.Get | RbacVerb.Create | RbacVerb.Update | RbacVerb.Delete)]
[GenericRbac(Groups = [RaftCluster.Group], Resources = ["raftusers/status", "raftroles/status"], Verbs = RbacVerb.Patch)]
internal sealed class AccessReconciler(IKubernetesClient kubernetes, OperatorOptions options, TimeProvider time)
{
    /// <param name="cluster">Null if the cluster does not exist.</param>
    /// <returns>False if the reconciliation should be repeated soon.</returns>
    public async Task<bool> RunAsync(RaftCluster? cluster, List<RaftUser> users, List<RaftRole> roles, CancellationToken stop)
    {
        var common = cluster is null
            ? new Finding(false, "ClusterNotFound", "the RaftCluster in spec.clusterRef does not exist")
            : new Finding(null, "Paused", "the RaftCluster is paused or being deleted");
        Dictionary<string, Finding> problems = [];
        var userStatuses = users.ConvertAll(user => KubernetesJson.Serialize(user.Status));
        var status = (cluster?.Status?.Access ?? new()) with { Problem = null };
        if (cluster is { Spec.Paused: false, Metadata.DeletionTimestamp: null })
        {
            var policyProblem = await TryAsync(async () => status.NetworkPolicy = await ApplyPolicyAsync(cluster, stop), stop);
            var hasUsers = users.Count + roles.Count > 0 || cluster.Spec.Auth?.Enabled is not null || status.AuthEnabled is not null;
            var synchronizer = new UserSynchronizer(kubernetes, cluster, time.GetUtcNow(), stop);
            var userProblem = hasUsers
                ? await TryAsync(async () => (status.AuthEnabled, problems) = await synchronizer.RunAsync(users, roles), stop)
                : null;
            common = userProblem is not null ? new(null, "NotApplied", userProblem)
                : new(true, "Applied", status.AuthEnabled == true ? "permissions apply" : "authentication is off; access is unlimited");
            status.Problem = policyProblem ?? userProblem;
            var before = cluster.Status?.Access is { } known ? KubernetesJson.Serialize(known) : "";
            await WriteAsync(cluster, "/status/access", before, status, stop);
        }

        foreach (var role in roles)
            await WriteAsync(role, "/status", KubernetesJson.Serialize(role.Status), Report(role, role.Status), stop);
        foreach (var (user, previous) in users.Zip(userStatuses))
        {
            if (Report(user, user.Status).Conditions![0].Status == "True")
                user.Status.Binding = new() { Name = UserSecret.NameOf(user) };
            await WriteAsync(user, "/status", previous, user.Status, stop);
        }

        return status.Problem is null;

        RaftRoleStatus Report(IKubernetesObject<V1ObjectMeta> resource, RaftRoleStatus updated)
        {
            // The other problems end by themselves when another object arrives.
            var ready = problems.GetValueOrDefault(resource.Uid(), common);
            var readiness = Readiness.Of(ready, isStalled: ready.Reason is "InvalidName" or "InvalidPermission" or "Conflict");
            updated.Conditions = [.. readiness.ToConditions(updated.Conditions, resource.Generation(), time.GetUtcNow().UtcDateTime)];
            updated.ObservedGeneration = resource.Generation();
            return updated;
        }
    }

    private static async Task<string?> TryAsync(Func<Task> apply, CancellationToken stop)
    {
        try
        {
            await apply();
            return null;
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            return error is RpcException rejection ? $"a request for users or roles failed: {rejection.Status.Detail}" : error.Message;
        }
    }

    private async Task<bool?> ApplyPolicyAsync(RaftCluster cluster, CancellationToken stop)
    {
        var existing = await kubernetes.GetAsync<V1NetworkPolicy>(cluster.Name(), cluster.Namespace(), stop);
        var isAdopted = existing is not null && Ownership.Of(existing).CanBeAdoptedBy(cluster);
        var isOwned = isAdopted || (existing is not null && Ownership.Of(existing).IsOwnedBy(cluster));
        if (cluster.Spec.NetworkPolicy?.Enabled != true)
        {
            if (isOwned)
                await kubernetes.DeleteAsync<V1NetworkPolicy>(cluster.Name(), cluster.Namespace(), stop);
            return null;
        }

        var desired = NetworkPolicyBuilder.Build(cluster, options.OwnNamespace);
        desired.Metadata = existing is null ? desired.Metadata
            : isAdopted ? desired.Metadata with { ResourceVersion = existing.ResourceVersion() }
            : existing.Metadata;
        if (existing is null)
            await kubernetes.CreateAsync(desired, stop);
        else if (!isOwned)
            throw new StepRejectedException($"NetworkPolicy {cluster.Name()} does not belong to this RaftCluster; rename or delete it");
        else if (isAdopted || KubernetesJson.Serialize(existing.Spec) != KubernetesJson.Serialize(desired.Spec))
            await kubernetes.UpdateAsync(desired, stop);
        return true;
    }

    private async Task WriteAsync<T>(T resource, string path, string previous, object status, CancellationToken stop)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var json = KubernetesJson.Serialize(status);
        if (json == previous)
            return;

        var patch = $$"""
            [{"op": "test", "path": "/metadata/uid", "value": "{{resource.Uid()}}"}, {"op": "add", "path": "{{path}}", "value": {{json}} }]
            """;
        await kubernetes.ApiClient.CustomObjects.PatchNamespacedCustomObjectStatusAsync(
            new V1Patch(patch, V1Patch.PatchType.JsonPatch), RaftCluster.Group, RaftCluster.Version, resource.Namespace(),
            typeof(T).GetKubernetesTypeMetadata().PluralName, resource.Name(), fieldManager: "raft-operator-access",
            cancellationToken: stop);
    }
}
