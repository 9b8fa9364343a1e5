// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Objects;

/// <summary>Adds the rules that spread the members to the scheduling constraints in the spec.</summary>
internal static class PodPlacement
{
    public const string HostLabel = "kubernetes.io/hostname";
    public const string ZoneLabel = "topology.kubernetes.io/zone";

    public static V1Affinity? Affinity(RaftCluster cluster)
    {
        var given = cluster.Spec.Placement?.Affinity;
        if (cluster.Spec.Placement?.RequireSpread is null)
            return given;
        var apart = given?.PodAntiAffinity ?? new V1PodAntiAffinity();
        var term = new V1PodAffinityTerm { TopologyKey = HostLabel, LabelSelector = Members(cluster) };
        return (given ?? new V1Affinity()) with
        {
            PodAntiAffinity = apart with
            {
                RequiredDuringSchedulingIgnoredDuringExecution = [.. apart.RequiredDuringSchedulingIgnoredDuringExecution ?? [], term],
            },
        };
    }

    public static IList<V1TopologySpreadConstraint> Spread(RaftCluster cluster)
    {
        // By default, members can share a node if there are too few nodes.
        var given = cluster.Spec.Placement?.TopologySpreadConstraints
            ?? [Evenly(HostLabel, "ScheduleAnyway"), Evenly(ZoneLabel, "ScheduleAnyway")];
        return cluster.Spec.Placement?.RequireSpread == PlacementSpec.Zones
            ? [.. given.Where(constraint => constraint.TopologyKey != ZoneLabel), Evenly(ZoneLabel, "DoNotSchedule")]
            : given;

        V1TopologySpreadConstraint Evenly(string key, string otherwise) =>
            new() { MaxSkew = 1, TopologyKey = key, WhenUnsatisfiable = otherwise, LabelSelector = Members(cluster) };
    }

    private static V1LabelSelector Members(RaftCluster cluster) => new() { MatchLabels = Labels.Selector(ClusterNames.Of(cluster)) };
}
