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
[EntityRbac(typeof(RaftUser), typeof(RaftRole), Verbs = RbacVerb.List | RbacVerb.Watch)]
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
            await WriteAsync(cluster, "/status/access", cluster.Status?.Access, status, stop);
        }

        foreach (var role in roles)
            await WriteAsync(role, "/status", role.Status, new RaftRoleStatus { Conditions = [Ready(role, role.Status)] }, stop);
        foreach (var user in users)
        {
            var ready = Ready(user, user.Status);
            var binding = ready.Status == "True" ? new() { Name = UserSecret.NameOf(user) } : user.Status?.Binding;
            await WriteAsync(user, "/status", user.Status, new RaftUserStatus { Conditions = [ready], Binding = binding }, stop);
        }

        return status.Problem is null;

        ClusterCondition Ready(IKubernetesObject<V1ObjectMeta> resource, RaftRoleStatus? previous) =>
            problems.GetValueOrDefault(resource.Uid(), common)
                .ToCondition(RaftRoleStatus.Ready, previous?.Conditions, resource.Generation(), time.GetUtcNow().UtcDateTime);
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
        var isOwned = existing is not null && Ownership.Of(existing).IsOwnedBy(cluster);
        if (cluster.Spec.NetworkPolicy?.Enabled != true)
        {
            if (isOwned)
                await kubernetes.DeleteAsync<V1NetworkPolicy>(cluster.Name(), cluster.Namespace(), stop);
            return null;
        }

        var desired = NetworkPolicyBuilder.Build(cluster, options.OwnNamespace);
        desired.Metadata = existing?.Metadata ?? desired.Metadata;
        if (existing is null)
            await kubernetes.CreateAsync(desired, stop);
        else if (!isOwned)
            throw new StepRejectedException($"NetworkPolicy {cluster.Name()} does not belong to this RaftCluster; rename or delete it");
        else if (KubernetesJson.Serialize(existing.Spec) != KubernetesJson.Serialize(desired.Spec))
            await kubernetes.UpdateAsync(desired, stop);
        return true;
    }

    private async Task WriteAsync<T>(T resource, string path, object? previous, object status, CancellationToken stop)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var json = KubernetesJson.Serialize(status);
        if (previous is not null && json == KubernetesJson.Serialize(previous))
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
