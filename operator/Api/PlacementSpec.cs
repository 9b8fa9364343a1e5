// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>Pod scheduling constraints.</summary>
public sealed class PlacementSpec
{
    public const string Nodes = "Nodes";
    public const string Zones = "Zones";

    [Description(
        "Nodes requires a separate node for each member. Zones also requires an even spread across the zones. A pod stays pending while no "
        + "node qualifies.")]
    [EnumValues(Nodes, Zones)]
    public string? RequireSpread { get; set; }

    [Description("Whether the operator restarts followers, one at a time, while one node or zone holds a majority and another has space.")]
    public bool? Rebalance { get; set; }

    [Description("Node affinity, pod affinity and pod anti-affinity rules for the member pods.")]
    public V1Affinity? Affinity { get; set; }

    [Description("Tolerations for the member pods.")]
    public IList<V1Toleration>? Tolerations { get; set; }

    [Description("Labels that a node must have to run the pods.")]
    public IDictionary<string, string>? NodeSelector { get; set; }

    [Description(
        "How the pods are spread across nodes and zones. If unset, they are spread as evenly as possible; an empty list disables this.")]
    public IList<V1TopologySpreadConstraint>? TopologySpreadConstraints { get; set; }
}
