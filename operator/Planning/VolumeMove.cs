// SPDX-License-Identifier: Apache-2.0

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
        if (view.Bootstrapped && _wanted?.Bytes < _template?.Bytes)
        {
            var needed = view.Slots.Max(slot => slot.Identity?.Status?.StoreBytes) is { } store ? VolumeView.BytesFor(store) : (long?)null;
            Refusal = needed > _wanted!.Bytes
                ? $"the store needs volumes of at least {(needed >> 20) + 1}Mi, so no member moves; raise spec.storage.size, or delete keys "
                    + "and compact the history"
                : null;
            _wanted = needed <= _wanted.Bytes ? _wanted : null;
        }

        Leaving = [.. view.Slots.Where(slot => slot.IsVoter && slot.Ordinal <= replicas && MustLeave(slot))];
        var hasWork = Leaving.Any(slot => slot.Ordinal < replicas);
        var temporary = view.FindSlot(replicas);
        var hasVacancy = view.Slots.Any(slot => slot.Ordinal < replicas && !slot.IsVoter);
        HasTemporaryMember = _hasBegun && (hasWork || (hasVacancy && temporary?.IsVoter == true));
        IsActive = _hasBegun
            ? HasTemporaryMember || !view.MembersKnown || view.StatefulSetReplicas > replicas || temporary?.Pod is not null
                || (temporary?.Volume is { Terminating: false } volume && volume.ClusterUid == view.Desired.Uid)
            : hasWork && IsTemplateCurrent && view.Slots.All(slot => slot.Ordinal < replicas || slot is { Member: null, Pod: null });
    }

    /// <summary>The voters that still have to move.</summary>
    public IReadOnlyList<MemberSlot> Leaving { get; }

    /// <summary>Whether the temporary member is needed.</summary>
    public bool HasTemporaryMember { get; }

    /// <summary>True from the start of a move until the temporary member's volume is gone.</summary>
    public bool IsActive { get; }

    /// <summary>Why a smaller size is not applied, or null.</summary>
    public string? Refusal { get; }

    /// <summary>Whether the claim template may get the class and the size from the spec.</summary>
    public bool IsAccepted => _wanted is not null;

    /// <summary>Whether new PVCs get the accepted class and size.</summary>
    public bool IsTemplateCurrent => _template is not null && (_wanted is null || _template == _wanted);

    public static bool HasBegun(RaftCluster cluster) =>
        cluster.Status?.Conditions?.Any(one => one is { Type: ConditionTypes.MovingVolumes, Status: "True" }) == true;

    /// <summary>Whether the slot's member runs on a volume that is obsolete or marked for deletion.</summary>
    public bool MustLeave(MemberSlot slot) =>
        slot.Volume is { } volume && (IsDeleting(slot) || (!volume.Terminating && !slot.AwaitsIdentity && IsObsolete(volume)));

    /// <summary>Whether a member's data would be deleted as soon as its pod ends.</summary>
    public bool IsDeleting(MemberSlot slot) =>
        slot is { Volume: { Terminating: true, MemberId: not null } volume, Pod: { Terminating: false, Node: not null } }
        && (volume.ClusterId == _view.ClusterId || (!_view.Bootstrapped && volume.ClusterUid == _view.Desired.Uid))
        && !_view.HasStaleVolume(slot);

    /// <summary>Whether a volume was created for another class, or has a size that an expansion cannot turn into the desired one.</summary>
    public bool IsObsolete(VolumeView volume) => _wanted is { } wanted && OriginOf(volume) is { } origin
        && ((origin.Class != wanted.Class && volume.StorageClass != wanted.Class) || origin.Bytes > wanted.Bytes
            || (_hasBegun && origin.Bytes < wanted.Bytes && (volume.Capacity is null || volume.Ordinal == _view.Desired.Replicas)));

    /// <summary>Returns the settings for which a volume was created. Without annotations, these are those of the claim template.</summary>
    public ClaimSettings? OriginOf(VolumeView volume) =>
        (volume.GivenClass ?? _template?.Class, volume.GivenBytes ?? _template?.Bytes) is ({ } name, { } bytes)
            ? new(name, volume.Requested is { } requested ? Math.Min(bytes, ClaimSettings.BytesOf(requested)) : bytes)
            : null;
}
