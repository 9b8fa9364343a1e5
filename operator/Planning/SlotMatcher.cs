// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>
/// Matches pods, volumes and members to slots, and identifies the leader. Matching uses names, IDs and peer URLs, never list positions.
/// </summary>
internal static class SlotMatcher
{
    private sealed record Leader(MemberId Id, MemberReport Report);

    /// <summary>
    /// Returns the slots that have a pod, a volume or a member, or that the spec or the StatefulSet requires, in ascending order.
    /// </summary>
    public static ImmutableArray<MemberSlot> Match(
        DesiredState desired, ClusterObservation observation, ImmutableArray<ListedMember> listed, ClusterId? clusterId,
        DateTimeOffset now)
    {
        var names = desired.Names;
        var pods = new Dictionary<int, PodView>();
        foreach (var pod in observation.Pods)
            pods[pod.Ordinal] = pod;
        var volumes = new Dictionary<int, VolumeView>();
        foreach (var volume in observation.Volumes)
            volumes[volume.Ordinal] = volume;
        var members = new Dictionary<int, ListedMember>();
        foreach (var member in listed)
        {
            if (OrdinalOf(member, names) is { } ordinal)
                members.TryAdd(ordinal, member);
        }

        var ordinals = new SortedSet<int>(Enumerable.Range(0, Math.Max(desired.Replicas, observation.StatefulSetReplicas)));
        ordinals.UnionWith(pods.Keys);
        ordinals.UnionWith(volumes.Keys);
        ordinals.UnionWith(members.Keys);

        var slots = ordinals.Select(ordinal =>
        {
            var pod = pods.GetValueOrDefault(ordinal);
            var probe = ProbeOf(pod, desired, observation);
            return new MemberSlot
            {
                Ordinal = ordinal,
                Name = names.Pod(ordinal),
                Pod = pod,
                Volume = volumes.GetValueOrDefault(ordinal),
                Probe = probe,
                Ailment = probe is MemberProbe.Initialized own ? own.Status?.Ailments.GetValueOrDefault(own.MemberId) : null,
                Warning = observation.Warnings.GetValueOrDefault(ordinal),
                Member = members.GetValueOrDefault(ordinal),
                IsProvisioning = pod is { Node: null } && now - pod.CreatedAt < MemberSlot.StartTimeout
                    && volumes.GetValueOrDefault(ordinal) is { Capacity: null, Terminating: false },
            };
        }).ToList();
        return FindLeader(slots, clusterId) is { } leader
            ? [.. slots.Select(slot => CompareWithLeader(slot, leader, clusterId))]
            : [.. slots];
    }

    /// <summary>Returns the ordinal of a member's pod. The peer URL is tried first, because a member has no name until it starts.</summary>
    private static int? OrdinalOf(ListedMember member, ClusterNames names) =>
        member.PeerUrls.Select(names.PeerUrlOrdinal).FirstOrDefault(ordinal => ordinal is not null)
        ?? (member.Started ? names.PodOrdinal(member.Name) : null);

    private static MemberProbe ProbeOf(PodView? pod, DesiredState desired, ClusterObservation observation)
    {
        if (pod is null)
            return new MemberProbe.Unreachable("the pod does not exist");
        if (pod.ClusterUid is { } uid && uid != desired.Uid)
            return new MemberProbe.Unreachable("the pod belongs to an earlier cluster with the same name");
        return observation.Probes.GetValueOrDefault(pod.Name) ?? new MemberProbe.Unreachable("the pod has not been queried");
    }

    /// <summary>
    /// Finds the member that reports itself as the leader, even if its followers have not learned of the election yet. After a partition, a
    /// deposed leader may also claim leadership, so the member with the highest term is chosen.
    /// </summary>
    private static Leader? FindLeader(List<MemberSlot> slots, ClusterId? clusterId)
    {
        Leader? leader = null;
        var term = 0UL;
        foreach (var slot in slots)
        {
            if (StatusOf(slot, clusterId) is not { } status || status.Leader != slot.Member!.Id || status.Term < term)
                continue;
            term = status.Term;
            leader = new Leader(slot.Member.Id, status);
        }

        return leader;
    }

    private static MemberSlot CompareWithLeader(MemberSlot slot, Leader leader, ClusterId? clusterId)
    {
        var status = StatusOf(slot, clusterId);
        var id = slot.Member?.Id ?? MemberId.None;
        var follows = status?.Leader == leader.Id;
        var isCorrupt = status?.CorruptMembers.Any(corrupt => corrupt is null || corrupt == id) == true;
        var serving = follows && !isCorrupt;
        var ailment = leader.Report.Ailments.GetValueOrDefault(id);
        var entries = serving ? leader.Report.AppliedIndex - Math.Min(status!.AppliedIndex, leader.Report.AppliedIndex) : 0;
        long? bytes = leader.Report.UnsentSnapshotBytes.TryGetValue(id, out var unsent) ? unsent : null;
        return slot with
        {
            IsLeader = slot.Member?.Id == leader.Id,
            FollowsLeader = follows,
            IsCorrupt = isCorrupt,
            Ailment = ailment is { IsTooSlow: true } ? ailment : slot.Ailment ?? ailment,
            CaughtUp = serving && entries <= MemberSlot.LagMax && bytes is null,
            RemainingEntries = (long)entries,
            RemainingBytes = bytes,
        };
    }

    /// <summary>Returns the status of the member, or null if the pod is not running the member that is listed for its slot.</summary>
    private static MemberReport? StatusOf(MemberSlot slot, ClusterId? clusterId) =>
        slot is { Member: { } member, Identity: { } identity } && identity.MemberId == member.Id && identity.ClusterId == clusterId
            ? identity.Status
            : null;
}
