// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>Pod scheduling constraints.</summary>
public sealed class PlacementSpec
{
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
