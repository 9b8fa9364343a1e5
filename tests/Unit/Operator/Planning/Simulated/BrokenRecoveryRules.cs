// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests.Simulated;

/// <summary>Variants of the rules with one recovery safeguard disabled. Each hides a fact from the real rule.</summary>
internal static class BrokenRecoveryRules
{
    public static ImmutableArray<Rule> UnreachableCountsAsLost { get; } = Break(view => new(
        view.Desired,
        view.Observation with
        {
            Volumes = [.. view.Slots.Where(slot => slot.Probe is not MemberProbe.Unreachable).Select(slot => slot.Volume!)],
        },
        view.Now));

    public static ImmutableArray<Rule> AnyApprovalMatches { get; } = Break(view =>
    {
        var cluster = view.Desired.Cluster;
        if (cluster.GetAnnotation(Labels.ApproveRecovery) is null || view.Status.Recovery?.Proposal is not { } proposal)
            return view;
        var metadata = cluster.Metadata with { Annotations = new Dictionary<string, string> { [Labels.ApproveRecovery] = proposal } };
        return new(new(new RaftCluster { Metadata = metadata, Spec = cluster.Spec, Status = cluster.Status }), view.Observation, view.Now);
    });

    public static ImmutableArray<Rule> NoFencedClusterIds { get; } = Break("stateful set", view =>
    {
        var cluster = view.Desired.Cluster;
        var status = KubernetesJson.Deserialize<RaftClusterStatus>(KubernetesJson.Serialize(view.Status));
        status.FormerClusterIds = null;
        return new(new(new RaftCluster { Metadata = cluster.Metadata, Spec = cluster.Spec, Status = status }), view.Observation, view.Now);
    });

    public static ImmutableArray<Rule> NoFencing { get; } = Break(view =>
    {
        if (view.Status.Recovery is not { State: RecoveryStates.Fencing or RecoveryStates.Reforming, Survivor.Name: var name })
            return view;
        var survivor = view.Slots.Single(slot => slot.Name == name);
        return new(view.Desired, view.Observation with { Pods = [survivor.Pod!], Volumes = [survivor.Volume!] }, view.Now);
    });

    private static ImmutableArray<Rule> Break(Func<ClusterView, ClusterView> distort) => Break("quorum recovery", distort);

    private static ImmutableArray<Rule> Break(string name, Func<ClusterView, ClusterView> distort) => ImmutableArray.CreateRange(
        Planner.Rules, rule => rule.Name == name ? rule with { Decide = view => rule.Decide(distort(view)) } : rule);
}
