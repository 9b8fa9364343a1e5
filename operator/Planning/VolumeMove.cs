// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>Determines which members must leave their volumes, and whether the cluster needs a temporary member for that.</summary>
/// <remarks>
/// The temporary member has the ordinal <c>spec.replicas</c>. The rules for scaling add and remove it, because a move raises
/// <see cref="ClusterView.Size"/> by one. Only the condition <see cref="ConditionTypes.MovingVolumes"/> distinguishes it from a member that
/// is being scaled in, so it is added only after that condition has been recorded.
/// </remarks>
internal sealed class VolumeMove
{
    /// <summary>With fewer members, a move in place would leave a single copy of the data, or none.</summary>
    public const int InPlaceMembersMin = 3;

    /// <summary>The reason of the condition while there is a <see cref="Fallback"/>.</summary>
    public const string UsingPreviousClass = "UsingPreviousClass";

    private readonly ClusterView _view;
    private readonly ClaimSettings? _template;
    private readonly bool _hasBegun;

    /// <summary>The settings in the spec, or null while they are invalid, refused or cannot be checked.</summary>
    private readonly ClaimSettings? _wanted;

    public VolumeMove(ClusterView view)
    {
        var (cluster, replicas) = (view.Desired.Cluster, view.Desired.Replicas);
        (_view, _template, _hasBegun) = (view, ClaimSettings.Of(view.Observation.StatefulSet), HasBegun(cluster));
        _wanted = view.Desired.Problems.Count == 0 ? view.Desired.Claims : null;
        Fallback = FindFallback();
        _wanted = Fallback ?? _wanted;
        if (view.Bootstrapped && (_wanted?.Bytes < _template?.Bytes || view.Slots.Any(WouldShrink)))
        {
            var needed = view.Slots.Max(slot => slot.Identity?.Status?.StoreBytes) is { } store ? VolumeView.BytesFor(store) : (long?)null;
            Refusal = needed > _wanted!.Bytes
                ? $"the store needs volumes of at least {(needed >> 20) + 1}Mi, so no member moves; raise spec.storage.size, or delete keys "
                    + "and compact the history"
                : null;
            _wanted = needed <= _wanted.Bytes ? _wanted : null;
        }

        Leaving = [.. view.Slots.Where(slot => Fallback is null && slot.IsVoter && slot.Ordinal <= replicas && MustLeave(slot))];
        var hasWork = Leaving.Any(slot => slot.Ordinal < replicas);
        var temporary = view.FindSlot(replicas);
        var hasVacancy = view.Slots.Any(slot => slot.Ordinal < replicas && !slot.IsVoter);
        IsApproved = replicas >= InPlaceMembersMin && cluster.GetAnnotation(Labels.ApproveMove) == ApprovalFor(cluster);
        IsInPlace = _hasBegun && IsApproved && temporary?.Member is null;
        NeedsTemporaryMember = _hasBegun && !IsInPlace && (hasVacancy ? temporary?.IsVoter == true : hasWork);
        IsActive = _hasBegun
            ? hasWork || Fallback is not null || !view.MembersKnown || view.StatefulSetReplicas > replicas
                || temporary is { Pod: not null } or { Member: not null }
                || cluster.GetAnnotation(Labels.ApproveMove) is not null || view.Observation.VolumeTrial.PodUid is not null
                || (temporary?.Volume is { Terminating: false } volume && volume.ClusterUid == view.Desired.Uid)
            : hasWork && IsTemplateCurrent && view.Slots.All(slot => slot.Ordinal < replicas || slot is { Member: null, Pod: null });
    }

    /// <summary>The voters that still have to move.</summary>
    public IReadOnlyList<MemberSlot> Leaving { get; }

    /// <summary>Whether the temporary member is needed. <see cref="ClusterGrowth"/> decides whether it may exist.</summary>
    public bool NeedsTemporaryMember { get; }

    /// <summary>Whether a user accepts that the cluster lacks a member during this move.</summary>
    public bool IsApproved { get; }

    /// <summary>Whether each member leaves before its successor joins. A temporary member that has joined is used instead.</summary>
    public bool IsInPlace { get; }

    /// <summary>Whether a move in place has work, and the proof that it needs.</summary>
    public bool RunsInPlace => IsInPlace && Leaving.Count > 0 && IsAccepted && !_view.Growth.IsWithdrawn
        && (HasNewVolume || (_view.Observation.VolumeTrial is { HasPassed: true } trial && trial.Approval == ApprovalFor(Cluster)));

    /// <summary>Whether a member's own volume proves that the class provides such volumes.</summary>
    public bool HasNewVolume => _view.Slots.Any(slot => slot is { IsCurrent: true, Volume: { } volume } && !IsObsolete(volume));

    /// <summary>True from the start of a move until the temporary member's volume is gone.</summary>
    public bool IsActive { get; }

    /// <summary>The settings for new PVCs while the cluster lacks a member for which the new class has provided no volume.</summary>
    public ClaimSettings? Fallback { get; }

    /// <summary>Why a smaller size is not applied, or null.</summary>
    public string? Refusal { get; }

    /// <summary>Whether the claim template may get the class and the size from the spec.</summary>
    public bool IsAccepted => _wanted is not null;

    /// <summary>Whether new PVCs get the accepted class and size.</summary>
    public bool IsTemplateCurrent => _template is not null && (_wanted is null || _template == _wanted);

    private RaftCluster Cluster => _view.Desired.Cluster;

    /// <summary>Returns the value of <see cref="Labels.ApproveMove"/>. It names the redundancy and the new volumes.</summary>
    public static string ApprovalFor(RaftCluster cluster) => $"{cluster.Spec.Replicas - 1}-of-{cluster.Spec.Replicas}-members"
        + $"/{cluster.Spec.Storage.StorageClassName ?? "default"}/{cluster.Spec.Storage.Size}";

    /// <summary>Returns a sentence to append to a message, or an empty text if the cluster is too small.</summary>
    public static string OfferInPlace(RaftCluster cluster) => cluster.Spec.Replicas is var count && count < InPlaceMembersMin ? ""
        : $". Or move in place, with only {count - 1} of {count} members at times: kubectl annotate --overwrite -n {cluster.Namespace()} "
            + $"raftcluster {cluster.Name()} {Labels.ApproveMove}={ApprovalFor(cluster)}";

    public static bool HasBegun(RaftCluster cluster) =>
        cluster.Status?.Conditions?.Any(one => one is { Type: ConditionTypes.MovingVolumes, Status: "True" }) == true;

    /// <summary>Whether the slot's member runs on a volume that is marked for deletion, or adopted and obsolete.</summary>
    public bool MustLeave(MemberSlot slot) => slot.Volume is { } volume && (IsDeleting(slot)
        || (!volume.Terminating && volume.ClusterUid == _view.Desired.Uid && !slot.AwaitsIdentity && IsObsolete(volume)));

    /// <summary>Whether a member's data would be deleted as soon as its pod ends.</summary>
    public bool IsDeleting(MemberSlot slot) =>
        slot is { Volume: { Terminating: true, MemberId: not null } volume, Pod: { Terminating: false, Node: not null } }
        && (volume.ClusterId == _view.ClusterId || (!_view.Bootstrapped && volume.ClusterUid == _view.Desired.Uid))
        && !_view.HasStaleVolume(slot);

    /// <summary>Whether a volume was created for another class, or has a size that an expansion cannot turn into the desired one.</summary>
    public bool IsObsolete(VolumeView volume) => _wanted is { } wanted && OriginOf(volume) is { } origin
        && ((origin.Class != wanted.Class && volume.StorageClass != wanted.Class && !volume.HasDefaultClass) || origin.Bytes > wanted.Bytes
            || (_hasBegun && origin.Bytes < wanted.Bytes && (volume.Capacity is null || volume.Ordinal == _view.Desired.Replicas)));

    /// <summary>Returns the settings for which a volume was created. Without annotations, these are those of the claim template.</summary>
    public ClaimSettings? OriginOf(VolumeView volume) =>
        (volume.GivenClass ?? _template?.Class, volume.GivenBytes ?? _template?.Bytes) is ({ } name, { } bytes)
            ? new(name, volume.Requested is { } requested ? Math.Min(bytes, ClaimSettings.BytesOf(requested)) : bytes)
            : null;

    private ClaimSettings? FindFallback()
    {
        if (!_hasBegun || _wanted is not { } wanted)
            return null;
        var vacant = _view.Slots.Where(slot => slot.Ordinal < _view.Desired.Replicas && !slot.IsVoter).ToList();
        var isInUse = _view.Status.Conditions!.Any(
            one => one.Reason == UsingPreviousClass && one.ObservedGeneration == Cluster.Generation());
        if (!vacant.Exists(slot => isInUse || (slot is { Warning: not null, Volume.Capacity: null } && slot.IsStuckAt(_view.Now))))
            return null;
        var used = _view.Slots.Where(slot => slot.Volume?.MemberId is not null && !_view.HasStaleVolume(slot));
        return used.Select(slot => OriginOf(slot.Volume!)).FirstOrDefault(origin => origin?.Class != wanted.Class) is { } previous
            ? previous with { Bytes = Math.Max(previous.Bytes, wanted.Bytes) }
            : null;
    }

    private bool WouldShrink(MemberSlot slot) =>
        slot.IsVoter && MustLeave(slot) && !IsDeleting(slot) && slot.Volume!.Requested?.ToDecimal() > _wanted?.Bytes;
}
