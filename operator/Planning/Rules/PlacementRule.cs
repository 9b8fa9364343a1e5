// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>A node or a zone whose loss would cost the quorum.</summary>
internal sealed record CrowdedDomain(string Name, bool IsZone, IReadOnlyList<MemberSlot> Slots)
{
    public override string ToString() => $"{(IsZone ? "zone" : "node")} {Name}";
}

/// <summary>Finds a majority on one node or in one zone, and restarts one of them so that the scheduler can move it.</summary>
internal static class PlacementRule
{
    /// <summary>A member that stays, for example because of a local volume, is not restarted again for this long.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromHours(6);

    public static CrowdedDomain? FindCrowded(ClusterView view)
    {
        var checksZones = HasSeveralZones(view) || view.Desired.Cluster.Spec.Placement?.RequireSpread == PlacementSpec.Zones;
        return view.VoterCount < 3 ? null : Find(isZone: false) ?? (checksZones ? Find(isZone: true) : null);

        CrowdedDomain? Find(bool isZone) => Group(view, isZone)
            .Where(domain => domain.Key is not null && domain.Count() > Quorum.Tolerance(view.VoterCount))
            .Select(domain => new CrowdedDomain(domain.Key!, isZone, [.. domain]))
            .FirstOrDefault();
    }

    public static bool HasSeveralZones(ClusterView view)
    {
        var nodes = view.Observation.Nodes.Where(node => node.IsSelectedBy(view.Desired.Cluster.Spec.Placement));
        return nodes.Select(node => node.Zone).OfType<string>().Distinct().Count() > 1;
    }

    public static Step? Rebalance(ClusterView view)
    {
        var spec = view.Desired.Cluster.Spec;
        if (!view.Progress.AwaitsFreeNode || spec.Updates.Hold || !view.IsRolledOut || FindCrowded(view) is not { } crowded)
            return null;

        var members = Group(view, crowded.IsZone);
        var hasRoom = view.Observation.Nodes.Where(node => node.Accepts(spec.Placement))
            .Any(node => (crowded.IsZone ? node.Zone : node.Name) is { } domain && members[domain].Count() + 1 < crowded.Slots.Count);

        // A pod that was created after the first attempt has had its chance.
        var since = view.Now.UtcDateTime - view.Status.RebalancedAt < RetryInterval ? view.Status.RebalancedAt : null;
        return hasRoom && crowded.Slots.LastOrDefault(slot => !slot.IsLeader && !(slot.Pod!.CreatedAt.UtcDateTime >= since)) is { } moved
            ? new Step.DeletePod($"restarting {moved.Name}, so that it can leave {crowded}", moved.Name, moved.Pod!.Uid)
            : null;
    }

    /// <summary>
    /// Whether an empty pod has taken the place of a member that was restarting. That member's volume may tie it to the zone, so it then
    /// cannot return, or must share the zone. The empty pod's successor is younger than the member's pod, so this applies only once.
    /// </summary>
    public static bool IsMisplaced(ClusterView view, MemberSlot empty)
    {
        if (empty is not { AwaitsIdentity: true, Volume.MemberId: null } || empty.Ordinal >= view.Desired.Replicas || !view.Bootstrapped
            || Dependencies.IsRecovering(view))
            return false;
        var members = ListLastingMembers(view);
        var zones = members.ToLookup(slot => FindNode(view, slot)?.Zone);
        var zone = FindNode(view, empty)?.Zone;
        var spoilsMove = view.Move.IsActive && zone is not null && view.Observation.Nodes.Any(node => node.Zone is not null
            && node.Accepts(view.Desired.Cluster.Spec.Placement) && zones[node.Zone].Count() < zones[zone].Count());
        return members.Exists(member => member.Pod?.CreatedAt >= empty.Pod!.CreatedAt
            && (member.Pod.Node is null ? member.IsStuckAt(view.Now) : spoilsMove && zones[zone].Contains(member)));
    }

    /// <summary>
    /// Returns a member whose pod is about to get a node, if a move needs that node to judge the empty pod (see <see cref="IsMisplaced"/>).
    /// </summary>
    public static MemberSlot? FindUnplaced(ClusterView view, MemberSlot empty) =>
        view.Move.IsActive && empty.Ordinal < view.Desired.Replicas
            ? ListLastingMembers(view).Find(member => member.Pod?.Node is null && !member.IsStuckAt(view.Now))
            : null;

    /// <summary>Returns the start of the current round of restarts, or null once the members are spread.</summary>
    public static DateTime? FindRoundStart(ClusterView view, bool restartsMember)
    {
        var (previous, now) = (view.Status.RebalancedAt, view.Now.UtcDateTime);
        if (restartsMember && !(now - previous < RetryInterval))
            return now.AddSeconds(-1); // creation times have whole seconds
        return view.Progress.AwaitsFreeNode ? previous : null;
    }

    private static List<MemberSlot> ListLastingMembers(ClusterView view) => view.Slots
        .Where(slot => slot.Ordinal < view.Desired.Replicas && slot.Volume?.MemberId is not null && !view.HasStaleVolume(slot)).ToList();

    private static ILookup<string?, MemberSlot> Group(ClusterView view, bool isZone) =>
        view.Slots.Where(slot => slot.IsVoter).ToLookup(slot => isZone ? FindNode(view, slot)?.Zone : slot.Pod?.Node);

    private static NodeView? FindNode(ClusterView view, MemberSlot slot) =>
        view.Observation.Nodes.FirstOrDefault(node => node.Name == slot.Pod?.Node);
}
