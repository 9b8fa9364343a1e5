// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests.Simulated;

internal sealed class WorkerNode(string name, string zone)
{
    public string Name => name;

    public string Zone => zone;

    public bool IsCordoned { get; set; }

    public string DomainOf(string topologyKey) => topologyKey == PodPlacement.ZoneLabel ? zone : name;

    public NodeView View() => new(
        name, new Dictionary<string, string> { [PodPlacement.HostLabel] = name, [PodPlacement.ZoneLabel] = zone },
        IsCordoned ? [new V1Taint { Key = "node.kubernetes.io/unschedulable", Effect = "NoSchedule" }] : []);
}

/// <summary>Places pods by their anti-affinity, their spread constraints and the zones of their volumes. Ties are random.</summary>
internal sealed class PodScheduler(Random random, ClusterNames names)
{
    /// <summary>The nodes. Without any, each pod gets a node of its own.</summary>
    public List<WorkerNode> Nodes { get; } = [];

    /// <summary>Whether a volume stays in the zone of its first pod.</summary>
    public bool HasZonalVolumes { get; set; }

    public void Schedule(Pod pod, Claim claim, IEnumerable<Pod> pods)
    {
        var placed = pods.Where(other => other.Node is not null).ToList();
        var spread = (pod.Template.Spec.TopologySpreadConstraints ?? []).ToLookup(rule => rule.WhenUnsatisfiable);
        pod.Node = Nodes.Count == 0 ? new($"node-{pod.Ordinal}", "") : Nodes.Where(Fits)
            .MinBy(node => (spread["ScheduleAnyway"].Sum(rule => Count(rule, node)), random.Next()));
        if (pod.Node is not null)
            (pod.Claim, claim.Zone) = (claim, HasZonalVolumes ? pod.Node.Zone : null);

        // The anti-affinity of a running pod also keeps new pods away.
        bool Fits(WorkerNode node) => !node.IsCordoned && (claim.Zone ?? node.Zone) == node.Zone
            && !placed.Exists(other => Repels(pod, other, node, other.Node!) || Repels(other, pod, node, other.Node!))
            && spread["DoNotSchedule"].All(rule =>
                Count(rule, node) + (Matches(rule.LabelSelector, pod) ? 1 : 0) - Nodes.Min(other => Count(rule, other)) <= rule.MaxSkew);

        int Count(V1TopologySpreadConstraint rule, WorkerNode node) => placed.Count(other => other.DeletionTimestamp is null
            && other.Node!.DomainOf(rule.TopologyKey) == node.DomainOf(rule.TopologyKey) && Matches(rule.LabelSelector, other));
    }

    private bool Repels(Pod pod, Pod other, WorkerNode first, WorkerNode second) =>
        pod.Template.Spec.Affinity?.PodAntiAffinity?.RequiredDuringSchedulingIgnoredDuringExecution?.Any(term =>
            first.DomainOf(term.TopologyKey) == second.DomainOf(term.TopologyKey) && Matches(term.LabelSelector, other)) == true;

    private bool Matches(V1LabelSelector selector, Pod pod) => selector.MatchLabels.All(pod.Template.Metadata.Labels.Contains)
        && (selector.MatchExpressions ?? []).All(rule => rule is { Key: "statefulset.kubernetes.io/pod-name", OperatorProperty: "NotIn" }
            ? !rule.Values.Contains(names.Pod(pod.Ordinal))
            : throw new NotSupportedException($"the scheduler does not simulate {rule}"));
}
