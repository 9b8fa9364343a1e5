// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>Combines the desired state with the observation. Nothing here depends on an operation that is in progress.</summary>
internal class ClusterFacts
{
    private readonly string? _restartRequest;

    public ClusterFacts(DesiredState desired, ClusterObservation observation, DateTimeOffset now)
    {
        Desired = desired;
        Observation = observation;
        Now = now;
        Status = desired.Cluster.Status ?? new RaftClusterStatus();
        ClusterId = Planning.ClusterId.Parse(Status.ClusterId);
        MembersKnown = observation.Members is MemberList.Known;
        Members = observation.Members is MemberList.Known known ? known.Members : [];
        Slots = SlotMatcher.Match(desired, observation, Members, ClusterId, now);
        Leader = Slots.FirstOrDefault(slot => slot.IsLeader);
        _restartRequest = RestartRequest.FindLatest(desired.Cluster, observation, now);
    }

    public DesiredState Desired { get; }

    public ClusterObservation Observation { get; }

    public DateTimeOffset Now { get; }

    /// <summary>The status before this reconciliation.</summary>
    public RaftClusterStatus Status { get; }

    /// <summary>The recorded cluster ID, or null if none has been recorded yet.</summary>
    public ClusterId? ClusterId { get; }

    /// <summary>Whether this cluster had the given ID before a recovery assigned it a new ID.</summary>
    public bool IsFormerCluster(ClusterId id) => Status.FormerClusterIds?.Contains(id.ToString()) == true;

    /// <summary>
    /// The former cluster IDs with which no member may start. The survivor's cluster ID is excluded until the new cluster has been formed,
    /// because the survivor must be able to restart with its data, and because the recovery can still be abandoned.
    /// </summary>
    public IReadOnlyList<string> FencedClusterIds =>
        Status.Recovery is { State: RecoveryStates.Fencing or RecoveryStates.Reforming, Survivor: { } survivor }
        && !Slots.Any(slot => slot.Name == survivor.Name && (slot.Identity?.ClusterId == ClusterId || slot.Volume?.ClusterId == ClusterId))
            ? [.. (Status.FormerClusterIds ?? []).Where(id => id != survivor.ClusterId)]
            : [.. Status.FormerClusterIds ?? []];

    /// <summary>Whether the cluster has been bootstrapped. A cluster is never bootstrapped twice.</summary>
    public bool Bootstrapped => Status.Bootstrapped == true;

    /// <inheritdoc cref="SlotMatcher.Match"/>
    public ImmutableArray<MemberSlot> Slots { get; }

    /// <summary>Whether <see cref="Members"/> was obtained from a successful linearizable read.</summary>
    public bool MembersKnown { get; }

    /// <summary>The member list, or an empty list if it is unknown.</summary>
    public ImmutableArray<ListedMember> Members { get; }

    public int VoterCount => Members.Count(member => !member.IsLearner);

    public MemberSlot? Leader { get; }

    /// <summary>Whether the pods have been stopped because of <c>spec.hibernated</c>.</summary>
    public bool IsParked => Desired.Cluster.Spec.Hibernated == true
        && (Observation.StatefulSet is null ? Observation.Pods.IsEmpty : StatefulSetReplicas == 0);

    /// <summary>Whether the cluster rejects writes that add data.</summary>
    public bool HasNoSpaceAlarm => Leader?.Identity?.Status?.HasNoSpaceAlarm == true;

    /// <inheritdoc cref="MemberReport.AreVolumesFull"/>
    public bool AreVolumesFull => Leader?.Identity?.Status?.AreVolumesFull == true;

    /// <inheritdoc cref="MemberReport.Pause"/>
    public uint? Pause => Leader?.Identity?.Status?.Pause;

    /// <summary>Whether a restore in place has begun to fence the members, and the restored one does not serve yet.</summary>
    public bool IsReplacingInPlace => Status is { RestoreInPlace.State: InPlaceStates.Restoring, Recovery: { } recovery }
        && recovery.State is RecoveryStates.Fencing or RecoveryStates.Reforming
        && recovery.Proposal == Status.RestoreInPlace.Proposal;

    /// <summary>Whether a restore in place has been approved and begun, so that other operations wait.</summary>
    public bool IsRestoringInPlace => Status.RestoreInPlace?.State == InPlaceStates.Saving || IsReplacingInPlace;

    /// <summary>The leader's report. Null without a leader, and in an ordinary cluster.</summary>
    public StandbyView? Standby => Leader?.Identity?.Status?.Standby;

    /// <summary>The leader's report or, without a leader, the last one.</summary>
    public FollowStatus? StandbyStatus => Leader is null ? Status.Standby : Standby?.Status;

    /// <inheritdoc cref="MemberReport.CorruptMembers"/>
    public IEnumerable<MemberId?> CorruptMembers => Leader?.Identity?.Status?.CorruptMembers ?? [];

    public int HealthyVoters => Slots.Count(slot => slot is { IsVoter: true, Healthy: true });

    /// <summary>Whether a majority votes, and the client Service has at least one of them.</summary>
    public bool HasQuorum => MembersKnown && Leader is not null
        && Slots.Count(slot => slot.Votes) >= Quorum.Size(VoterCount) && Slots.Any(slot => slot is { Votes: true, IsReady: true });

    /// <summary>Whether the leader has all data, so that a new member can copy it.</summary>
    public bool HasIntactLeader => Leader is { HasDamagedStore: false, IsCorrupt: false };

    /// <summary>The StatefulSet's desired replica count.</summary>
    public int StatefulSetReplicas => Observation.StatefulSetReplicas;

    public V1PodTemplateSpec TemplateWith(string? image) => Desired.TemplateRestartedAt(_restartRequest, image);

    public MemberSlot? FindSlot(int ordinal) => Slots.FirstOrDefault(slot => slot.Ordinal == ordinal);

    /// <summary>
    /// Whether the volume contains the data of a member that has been removed. While the member list is unknown, the members in the
    /// previous status count as current.
    /// </summary>
    public bool HasStaleVolume(MemberSlot slot) => slot.Volume?.MemberId is { } id
        && (MembersKnown
            ? Members.All(member => member.Id != id)
            : Status.Members is { } previous && previous.Any(member => member.Id is not null)
                && previous.All(member => member.Id != id.ToString()));

    /// <summary>Whether a member's data would be deleted as soon as its pod ends.</summary>
    public bool HasDoomedVolume(MemberSlot slot) =>
        slot is { Volume: { Terminating: true, MemberId: not null } volume, Pod: { Terminating: false, Node: not null } }
        && (volume.ClusterId == ClusterId || (!Bootstrapped && volume.ClusterUid == Desired.Uid)) && !HasStaleVolume(slot);

    /// <summary>Whether the cluster has a quorum and an intact leader, and would keep its quorum if this voter were removed.</summary>
    /// <remarks>A broken voter may also leave the quorum to damaged ones. Otherwise, two of them would wait for each other.</remarks>
    public bool CanRemove(MemberSlot voter)
    {
        var damagedVoters = Slots.Count(slot => slot.Ordinal != voter.Ordinal && slot.Votes && (slot.HasDamagedStore || slot.IsCorrupt));
        var remaining = HealthyVotersWithout(voter) + (voter.Healthy ? 0 : damagedVoters);
        return HasQuorum && HasIntactLeader && VoterCount > 1 && remaining >= Quorum.Size(VoterCount - 1);
    }

    /// <summary>Whether the cluster has a quorum and would keep it while this voter restarts.</summary>
    public bool CanRestart(MemberSlot voter) => HasQuorum && HealthyVotersWithout(voter) >= Quorum.Size(VoterCount);

    /// <summary>Returns the number of healthy voters other than the given one.</summary>
    public int HealthyVotersWithout(MemberSlot excluded) =>
        Slots.Count(slot => slot is { IsVoter: true, Healthy: true } && slot.Ordinal != excluded.Ordinal);
}
