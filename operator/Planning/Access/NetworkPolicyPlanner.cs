// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Access;

/// <summary>A change to the NetworkPolicy of a cluster.</summary>
internal abstract record PolicyStep
{
    public sealed record Create(V1NetworkPolicy Policy) : PolicyStep;

    public sealed record Update(V1NetworkPolicy Policy) : PolicyStep;

    public sealed record Delete : PolicyStep;

    public sealed record Blocked(string Reason) : PolicyStep;
}

internal static class NetworkPolicyPlanner
{
    /// <summary>Returns null if the NetworkPolicy matches the spec.</summary>
    public static PolicyStep? Plan(RaftCluster cluster, V1NetworkPolicy? existing, string operatorNamespace)
    {
        var isAdopted = existing is not null && Ownership.Of(existing).CanBeAdoptedBy(cluster);
        var isOwned = isAdopted || (existing is not null && Ownership.Of(existing).IsOwnedBy(cluster));
        if (cluster.Spec.NetworkPolicy?.Enabled != true)
            return isOwned ? new PolicyStep.Delete() : null;

        var desired = NetworkPolicyBuilder.Build(cluster, operatorNamespace);
        if (existing is null)
            return new PolicyStep.Create(desired);
        if (!isOwned)
            return new PolicyStep.Blocked($"NetworkPolicy {cluster.Name()} does not belong to this RaftCluster; rename or delete it");

        desired.Metadata = isAdopted ? desired.Metadata with { ResourceVersion = existing.ResourceVersion() } : existing.Metadata;
        return isAdopted || KubernetesJson.Serialize(existing.Spec) != KubernetesJson.Serialize(desired.Spec)
            ? new PolicyStep.Update(desired)
            : null;
    }
}
