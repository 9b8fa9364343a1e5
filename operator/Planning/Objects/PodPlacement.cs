// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Objects;

/// <summary>Adds the rules that spread the members to the scheduling constraints in the spec.</summary>
internal static class PodPlacement
{
    public const string HostLabel = "kubernetes.io/hostname";
    public const string ZoneLabel = "topology.kubernetes.io/zone";
    public const string PodNameLabel = "statefulset.kubernetes.io/pod-name";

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

    /// <summary>
    /// Replaces the default constraint for zones with a preferred anti-affinity. The scheduler applies no soft constraint at all to a node
    /// that lacks the label of one of them, whereas an anti-affinity treats such a node as a zone of its own.
    /// </summary>
    public static V1PodTemplateSpec WithPreference(V1PodTemplateSpec template, RaftCluster cluster)
    {
        if (!HasDefaultSpread(cluster))
            return template;
        var affinity = template.Spec.Affinity ?? new();
        var apart = affinity.PodAntiAffinity ?? new();
        apart = apart with
        {
            PreferredDuringSchedulingIgnoredDuringExecution =
                [.. apart.PreferredDuringSchedulingIgnoredDuringExecution ?? [], Avoid(HostLabel), Avoid(ZoneLabel)],
        };
        return template with
        {
            Spec = template.Spec with
            {
                Affinity = affinity with { PodAntiAffinity = apart },
                TopologySpreadConstraints = [.. template.Spec.TopologySpreadConstraints.Where(one => one.TopologyKey != ZoneLabel)],
            },
        };

        V1WeightedPodAffinityTerm Avoid(string key) =>
            new() { Weight = 100, PodAffinityTerm = new() { TopologyKey = key, LabelSelector = Members(cluster) } };
    }

    /// <summary>
    /// Makes the spread rules ignore the temporary member of a move, or count all pods again if it is null. Otherwise, the member that
    /// shares its zone would find all zones equally full, and could leave that zone for good.
    /// </summary>
    public static V1PodTemplateSpec Ignoring(V1PodTemplateSpec template, string? temporary)
    {
        var previous = template.GetAnnotation(Labels.TemporaryMember);
        if (previous == temporary)
            return template;

        var copy = KubernetesJson.Deserialize<V1PodTemplateSpec>(KubernetesJson.Serialize(template));
        copy.SetAnnotation(Labels.TemporaryMember, temporary);
        var preferences = copy.Spec.Affinity?.PodAntiAffinity?.PreferredDuringSchedulingIgnoredDuringExecution ?? [];
        var selectors = (copy.Spec.TopologySpreadConstraints ?? []).Select(constraint => constraint.LabelSelector)
            .Concat(preferences.Select(preference => preference.PodAffinityTerm?.LabelSelector));
        foreach (var selector in selectors.OfType<V1LabelSelector>())
        {
            var rules = selector.MatchExpressions?.Where(rule => rule.Key != PodNameLabel || rule.Values?.Contains(previous) != true);
            if (temporary is not null)
                rules = [.. rules ?? [], new() { Key = PodNameLabel, OperatorProperty = "NotIn", Values = [temporary] }];
            selector.MatchExpressions = rules?.ToList() is [_, ..] list ? list : null;
        }

        return copy;
    }

    private static bool HasDefaultSpread(RaftCluster cluster) =>
        cluster.Spec.Placement is null or { TopologySpreadConstraints: null, RequireSpread: null };

    private static V1LabelSelector Members(RaftCluster cluster) => new() { MatchLabels = Labels.Selector(ClusterNames.Of(cluster)) };
}
