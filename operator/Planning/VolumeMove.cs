// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

internal enum MoveState
{
    None,

    /// <summary>Members must move. The status says so before anything changes.</summary>
    Announced,

    /// <summary>A temporary member makes up for the one that moves. <see cref="ClusterGrowth"/> decides whether it may exist.</summary>
    WithTemporary,

    /// <summary>Each member leaves before its successor joins. A temporary member that has joined is used instead.</summary>
    InPlace,

    /// <summary>The cluster first needs its quorum or a missing member.</summary>
    Interrupted,

    /// <summary>All members have moved. The temporary member, its volume, the trial and the approval are removed.</summary>
    Finishing,
}

/// <summary>Determines which members must leave their volumes, and whether the cluster needs a temporary member for that.</summary>
/// <remarks>
/// The temporary member has the ordinal <c>spec.replicas</c>. The rules for scaling add and remove it, because a move raises
/// <see cref="ClusterGrowth.Size"/> by one. Only <see cref="RecordedProgress.HasMoveBegun"/> distinguishes it from a member that is
/// being scaled in, so it is added only after that has been recorded.
/// </remarks>
internal sealed class VolumeMove
{
    /// <summary>With fewer members, a move in place would leave a single copy of the data, or none.</summary>
    public const int InPlaceMembersMin = 3;

    private readonly ClusterFacts _facts;
    private readonly ClaimSettings? _template;
    private readonly bool _hasBegun;

    /// <summary>The settings in the spec, or null while they are invalid, refused or cannot be checked.</summary>
    private readonly ClaimSettings? _wanted;

    public VolumeMove(ClusterFacts facts, RecordedProgress progress)
    {
        (_facts, _template, _hasBegun) = (facts, ClaimSettings.Of(facts.Observation.StatefulSet), progress.HasMoveBegun);
        _wanted = facts.Desired.Problems.Count == 0 ? facts.Desired.Claims : null;
        Fallback = FindFallback(progress.UsesPreviousClass);
        _wanted = Fallback ?? _wanted;
        if (facts.Bootstrapped && (_wanted?.Bytes < _template?.Bytes || facts.Slots.Any(WouldShrink)))
        {
            var needed = facts.Slots.Max(slot => slot.Identity?.Status?.StoreBytes) is { } store ? VolumeView.BytesFor(store) : (long?)null;
            Refusal = needed > _wanted!.Bytes
                ? $"the store needs volumes of at least {(needed >> 20) + 1}Mi, so no member moves; raise spec.storage.size, or delete keys "
                    + "and compact the history"
                : null;
            _wanted = needed <= _wanted.Bytes ? _wanted : null;
        }

        var replicas = facts.Desired.Replicas;
        Leaving = [.. facts.Slots.Where(slot => Fallback is null && slot.IsVoter && slot.Ordinal <= replicas && MustLeave(slot))];
        State = FindState(replicas);
    }

    public MoveState State { get; }

    /// <summary>True from the start of a move until the temporary member's volume is gone.</summary>
    public bool IsActive => State != MoveState.None;

    public Operations Operations => _facts.Slots.Any(slot => slot.Ordinal < _facts.Desired.Replicas && _facts.HasDoomedVolume(slot))
        ? Operations.Evacuation
        : Operations.None;

    /// <summary>The voters that still have to move.</summary>
    public IReadOnlyList<MemberSlot> Leaving { get; }

    /// <summary>Whether a user accepts that the cluster lacks a member during this move.</summary>
    public bool IsApproved =>
        _facts.Desired.Replicas >= InPlaceMembersMin && Cluster.GetAnnotation(Labels.ApproveMove) == ApprovalFor(Cluster);

    /// <summary>Whether a move in place has work, and the proof that it needs.</summary>
    public bool IsReadyInPlace => State == MoveState.InPlace && Leaving.Count > 0 && IsAccepted
        && (HasNewVolume || (_facts.Observation.VolumeTrial is { HasPassed: true } trial && trial.Approval == ApprovalFor(Cluster)));

    /// <summary>Whether a member's own volume proves that the class provides such volumes.</summary>
    public bool HasNewVolume => _facts.Slots.Any(slot => slot is { IsCurrent: true, Volume: { } volume } && !IsObsolete(volume));

    /// <summary>The settings for new PVCs while the cluster lacks a member for which the new class has provided no volume.</summary>
    public ClaimSettings? Fallback { get; }

    /// <summary>Why a smaller size is not applied, or null.</summary>
    public string? Refusal { get; }

    /// <summary>Whether the claim template may get the class and the size from the spec.</summary>
    public bool IsAccepted => _wanted is not null;

    /// <summary>Whether new PVCs get the accepted class and size.</summary>
    public bool IsTemplateCurrent => _template is not null && (_wanted is null || _template == _wanted);

    private RaftCluster Cluster => _facts.Desired.Cluster;

    /// <summary>Returns the value of <see cref="Labels.ApproveMove"/>. It names the redundancy and the new volumes.</summary>
    public static string ApprovalFor(RaftCluster cluster) => $"{cluster.Spec.Replicas - 1}-of-{cluster.Spec.Replicas}-members"
        + $"/{cluster.Spec.Storage.StorageClassName ?? "default"}/{cluster.Spec.Storage.Size}";

    /// <summary>Returns a sentence to append to a message, or an empty text if the cluster is too small.</summary>
    public static string OfferInPlace(RaftCluster cluster) => cluster.Spec.Replicas is var count && count < InPlaceMembersMin ? ""
        : $". Or move in place, with only {count - 1} of {count} members at times: "
            + UserCommands.Approve(ClusterNames.Of(cluster), Labels.ApproveMove, ApprovalFor(cluster));

    /// <summary>Whether the slot's member runs on a volume that is marked for deletion, or adopted and obsolete.</summary>
    public bool MustLeave(MemberSlot slot) => slot.Volume is { } volume && (_facts.HasDoomedVolume(slot)
        || (!volume.Terminating && volume.ClusterUid == _facts.Desired.Uid && !slot.AwaitsIdentity && IsObsolete(volume)));

    /// <summary>Whether a volume was created for another class, or has a size that an expansion cannot turn into the desired one.</summary>
    public bool IsObsolete(VolumeView volume) => _wanted is { } wanted && OriginOf(volume) is { } origin
        && ((origin.Class != wanted.Class && volume.StorageClass != wanted.Class && !volume.HasDefaultClass) || origin.Bytes > wanted.Bytes
            || (_hasBegun && origin.Bytes < wanted.Bytes && (volume.Capacity is null || volume.Ordinal == _facts.Desired.Replicas)));

    /// <summary>Returns the settings for which a volume was created. Without annotations, these are those of the claim template.</summary>
    public ClaimSettings? OriginOf(VolumeView volume) =>
        (volume.GivenClass ?? _template?.Class, volume.GivenBytes ?? _template?.Bytes) is ({ } name, { } bytes)
            ? new(name, volume.Requested is { } requested ? Math.Min(bytes, ClaimSettings.BytesOf(requested)) : bytes)
            : null;

    private MoveState FindState(int replicas)
    {
        var hasWork = Leaving.Any(slot => slot.Ordinal < replicas);
        if (!_hasBegun)
        {
            var isScaledIn = _facts.Slots.All(slot => slot.Ordinal < replicas || slot is { Member: null, Pod: null });
            return hasWork && IsTemplateCurrent && isScaledIn ? MoveState.Announced : MoveState.None;
        }

        var temporary = _facts.FindSlot(replicas);
        if (IsApproved && temporary?.Member is null)
            return MoveState.InPlace;
        var hasVacancy = _facts.Slots.Any(slot => slot.Ordinal < replicas && !slot.IsVoter);
        if (hasVacancy ? temporary?.IsVoter == true : hasWork)
            return MoveState.WithTemporary;
        if (hasWork || Fallback is not null || !_facts.MembersKnown)
            return MoveState.Interrupted;
        var hasRemains = _facts.StatefulSetReplicas > replicas || temporary is { Pod: not null } or { Member: not null }
            || (temporary?.Volume is { Terminating: false } volume && volume.ClusterUid == _facts.Desired.Uid)
            || Cluster.GetAnnotation(Labels.ApproveMove) is not null || _facts.Observation.VolumeTrial.PodUid is not null;
        return hasRemains ? MoveState.Finishing : MoveState.None;
    }

    private ClaimSettings? FindFallback(bool isInUse)
    {
        if (!_hasBegun || _wanted is not { } wanted)
            return null;
        var vacant = _facts.Slots.Where(slot => slot.Ordinal < _facts.Desired.Replicas && !slot.IsVoter).ToList();
        if (!vacant.Exists(slot => isInUse || (slot is { Warning: not null, Volume.Capacity: null } && slot.IsStuckAt(_facts.Now))))
            return null;
        var used = _facts.Slots.Where(slot => slot.Volume?.MemberId is not null && !_facts.HasStaleVolume(slot));
        return used.Select(slot => OriginOf(slot.Volume!)).FirstOrDefault(origin => origin?.Class != wanted.Class) is { } previous
            ? previous with { Bytes = Math.Max(previous.Bytes, wanted.Bytes) }
            : null;
    }

    private bool WouldShrink(MemberSlot slot) =>
        slot.IsVoter && MustLeave(slot) && !_facts.HasDoomedVolume(slot) && slot.Volume!.Requested?.ToDecimal() > _wanted?.Bytes;
}
