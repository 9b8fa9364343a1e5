// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Observation;

/// <summary>The node properties that the planner uses. Kubernetes taints a node that is cordoned or not ready.</summary>
internal sealed record NodeView(string Name, IDictionary<string, string> Labels, IList<V1Taint> Taints)
{

    /// <summary>Such as <c>aws:///zone/instance</c>. A cloud sets it, and so do some distributions for fixed machines.</summary>
    public string? ProviderId { get; init; }

    /// <summary>Whether an autoscaler could delete the node once it is empty. The node does not show if one is installed.</summary>
    public bool IsDisposable => Labels.ContainsKey("karpenter.sh/nodepool") || Labels.ContainsKey("karpenter.sh/provisioner-name")
        || ProviderId?.Split(':')[0] is not (null or "" or "kind" or "k3s" or "rke2" or "talos");

    public string? Zone => Labels.TryGetValue(PodPlacement.ZoneLabel, out var zone) ? zone : null;

    public bool IsSelectedBy(PlacementSpec? placement) => placement?.NodeSelector?.All(Labels.Contains) != false;

    /// <summary>Whether the scheduler might choose this node. Affinities and free resources are not considered.</summary>
    public bool Accepts(PlacementSpec? placement) => IsSelectedBy(placement)
        && Taints.All(taint => taint.Effect == "PreferNoSchedule" || placement?.Tolerations?.Any(each => Tolerates(each, taint)) == true);

    public bool Satisfies(V1NodeSelectorRequirement requirement) =>
        (requirement.OperatorProperty, Labels.TryGetValue(requirement.Key, out var value)) switch
        {
            ("In", var exists) => exists && requirement.Values.Contains(value),
            ("NotIn", var exists) => !exists || !requirement.Values.Contains(value),
            ("Exists", var exists) => exists,
            ("DoesNotExist", var exists) => !exists,
            _ => false,
        };

    private static bool Tolerates(V1Toleration toleration, V1Taint taint) =>
        (string.IsNullOrEmpty(toleration.Key) || toleration.Key == taint.Key)
        && (string.IsNullOrEmpty(toleration.Effect) || toleration.Effect == taint.Effect)
        && (toleration.OperatorProperty == "Exists" || (toleration.Value ?? "") == (taint.Value ?? ""));
}
