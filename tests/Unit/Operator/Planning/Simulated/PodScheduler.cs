// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests.Simulated;

internal sealed class WorkerNode(string name, string? zone)
{
    public string Name => name;

    public string? Zone => zone;

    public bool IsCordoned { get; set; }

    /// <summary>The points that the node gets for its free resources.</summary>
    public int FreePercent { get; init; }

    public string? DomainOf(string topologyKey) => topologyKey == PodPlacement.ZoneLabel ? zone : name;

    public bool Shares(string topologyKey, WorkerNode other) => DomainOf(topologyKey) is { } own && own == other.DomainOf(topologyKey);

    public NodeView View() => new(
        name, new[] { PodPlacement.HostLabel, PodPlacement.ZoneLabel }.Where(key => DomainOf(key) is not null)
            .ToDictionary(key => key, key => DomainOf(key)!),
        IsCordoned ? [new V1Taint { Key = "node.kubernetes.io/unschedulable", Effect = "NoSchedule" }] : []);
}

/// <summary>Places pods by their anti-affinity, their spread constraints and the zones of their volumes. Ties are random.</summary>
/// <remarks>As in Kubernetes, each of the two kinds of soft rules gives a node up to 200 points.</remarks>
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
        var candidates = Nodes.FindAll(Fits);
        var (evenness, distance) = (ScoreSpread(), ScoreDistance());
        pod.Node = Nodes.Count == 0 ? new($"node-{pod.Ordinal}", "") : candidates
            .MaxBy(node => ((2 * (evenness.GetValueOrDefault(node) + distance[node])) + node.FreePercent, -random.Next()));
        if (pod.Node is not null)
            (pod.Claim, claim.Zone) = (claim, HasZonalVolumes ? pod.Node.Zone : null);

        // The anti-affinity of a running pod also keeps new pods away.
        bool Fits(WorkerNode node) => !node.IsCordoned && (claim.Zone ?? node.Zone) == node.Zone
            && !placed.Exists(other => Repels(pod, other, node, other.Node!) || Repels(other, pod, node, other.Node!))
            && spread["DoNotSchedule"].All(rule => HasLabel(rule, node) && Count(rule, node) + (Matches(rule.LabelSelector, pod) ? 1 : 0)
                - Nodes.Where(other => HasLabel(rule, other)).Min(other => Count(rule, other)) <= rule.MaxSkew);

        // A node that lacks the label of any soft constraint gets no points for the others either.
        Dictionary<WorkerNode, int> ScoreSpread()
        {
            var rules = spread["ScheduleAnyway"];
            var labelled = candidates.FindAll(node => rules.All(rule => HasLabel(rule, node)));
            var loads = labelled.ToDictionary(node => node, node => (int)Math.Round(rules.Sum(rule =>
                Count(rule, node) * Math.Log(2 + labelled.DistinctBy(one => one.DomainOf(rule.TopologyKey)).Count()))));
            var (least, most) = (loads.Values.DefaultIfEmpty().Min(), loads.Values.DefaultIfEmpty().Max());
            return loads.ToDictionary(one => one.Key, one => most == 0 ? 100 : 100 * (most + least - one.Value) / most);
        }

        Dictionary<WorkerNode, int> ScoreDistance()
        {
            var loads = candidates.ToDictionary(
                node => node, node => placed.Sum(other => Dislike(pod, other, node, other.Node!) + Dislike(other, pod, node, other.Node!)));
            var (least, most) = (loads.Values.DefaultIfEmpty().Min(), loads.Values.DefaultIfEmpty().Max());
            return loads.ToDictionary(one => one.Key, one => most == least ? 0 : 100 * (most - one.Value) / (most - least));
        }

        int Count(V1TopologySpreadConstraint rule, WorkerNode node) => placed.Count(other => other.DeletionTimestamp is null
            && node.Shares(rule.TopologyKey, other.Node!) && Matches(rule.LabelSelector, other));
    }

    private static bool HasLabel(V1TopologySpreadConstraint rule, WorkerNode node) => node.DomainOf(rule.TopologyKey) is not null;

    private int Dislike(Pod pod, Pod other, WorkerNode first, WorkerNode second) =>
        pod.Template.Spec.Affinity?.PodAntiAffinity?.PreferredDuringSchedulingIgnoredDuringExecution?
            .Where(one => first.Shares(one.PodAffinityTerm.TopologyKey, second) && Matches(one.PodAffinityTerm.LabelSelector, other))
            .Sum(one => one.Weight) ?? 0;

    private bool Repels(Pod pod, Pod other, WorkerNode first, WorkerNode second) =>
        pod.Template.Spec.Affinity?.PodAntiAffinity?.RequiredDuringSchedulingIgnoredDuringExecution?.Any(term =>
            first.Shares(term.TopologyKey, second) && Matches(term.LabelSelector, other)) == true;

    private bool Matches(V1LabelSelector selector, Pod pod) => selector.MatchLabels.All(pod.Template.Metadata.Labels.Contains)
        && (selector.MatchExpressions ?? []).All(rule => rule is { Key: "statefulset.kubernetes.io/pod-name", OperatorProperty: "NotIn" }
            ? !rule.Values.Contains(names.Pod(pod.Ordinal))
            : throw new NotSupportedException($"the scheduler does not simulate {rule}"));
}
