// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Observation;

/// <summary>The PVC properties that the planner uses.</summary>
internal sealed record VolumeView
{
    /// <summary>The space on a volume for the log and the reserve.</summary>
    public const long OverheadBytes = 128L << 20;

    /// <summary>A volume counts as nearly full beyond this share.</summary>
    public const int FullPercent = 80;

    public required int Ordinal { get; init; }

    public required string Name { get; init; }

    public required string Uid { get; init; }

    /// <summary>UID of the RaftCluster that created or adopted the PVC.</summary>
    public string? ClusterUid { get; init; }

    /// <summary>
    /// The member whose data the volume contains. The operator records this ID before it initializes the member, so null means that the
    /// volume was never assigned to a member.
    /// </summary>
    public MemberId? MemberId { get; init; }

    /// <inheritdoc cref="Labels.ClusterId"/>
    public ClusterId? ClusterId { get; init; }

    /// <inheritdoc cref="Labels.Retained"/>
    public bool Retained { get; init; }

    /// <inheritdoc cref="Labels.Joining"/>
    public bool Joining { get; init; }

    /// <inheritdoc cref="Labels.Verification"/>
    public string? Verification { get; init; }

    public StandbyRecord? Standby { get; init; }

    public SourceRecord? Source { get; init; }

    /// <inheritdoc cref="Labels.ReplacedBy"/>
    public ReplacementRecord? ReplacedBy { get; init; }

    /// <summary>The mark of a failback, as long as the promotion that it corrects is still recorded.</summary>
    public ReplacementRecord? Replacement => Source?.PromotedAt < ReplacedBy?.At ? ReplacedBy : null;

    /// <inheritdoc cref="Labels.ApproveStart"/>
    public DateTimeOffset? ApprovedAt { get; init; }

    public ResourceQuantity? Requested { get; init; }

    /// <summary>Actual size of the volume, or null if the PVC is not bound.</summary>
    public ResourceQuantity? Capacity { get; init; }

    public string? StorageClass { get; init; }

    /// <inheritdoc cref="Labels.StorageClass"/>
    public string? GivenClass { get; init; }

    /// <inheritdoc cref="Labels.StorageBytes"/>
    public long? GivenBytes { get; init; }

    /// <summary>Name of the persistent volume, or null if the PVC has never been bound.</summary>
    public string? PersistentVolume { get; init; }

    /// <summary>
    /// The evidence that the persistent volume is permanently lost, or null if there is none. It is determined only while the cluster has
    /// no quorum.
    /// </summary>
    public string? Loss { get; init; }

    /// <summary>Whether the persistent volume is known to exist on only one node.</summary>
    public bool IsLocal { get; init; }

    /// <summary>Whether the storage class supports volume expansion; null if unknown.</summary>
    public bool? Expandable { get; init; }

    /// <summary>Whether the storage class is the default. It is determined only after the spec has stopped naming a class.</summary>
    public bool HasDefaultClass { get; init; }

    public bool Terminating { get; init; }

    public GivenMetadata? Metadata { get; init; }

    /// <summary>UID of the RaftCluster that owns the PVC. Kubernetes deletes the PVC together with its owner.</summary>
    public string? OwnerUid { get; init; }

    /// <summary>Returns the smallest volume that a store would not nearly fill, even if it does not compress.</summary>
    public static long BytesFor(long storeBytes) => (storeBytes / FullPercent * 100) + OverheadBytes;

    public DateTimeOffset? CreatedAt { get; init; }

    /// <summary>Creates the view of a PVC. Returns null if the PVC does not belong to this cluster.</summary>
    public static VolumeView? From(V1PersistentVolumeClaim claim, ClusterNames names) =>
        names.ClaimOrdinal(claim.Metadata.Name) is not { } ordinal ? null : new VolumeView
        {
            CreatedAt = claim.Metadata.CreationTimestamp is { } created ? DateTime.SpecifyKind(created, DateTimeKind.Utc) : null,
            Ordinal = ordinal,
            Name = claim.Metadata.Name,
            Uid = claim.Metadata.Uid,
            ClusterUid = claim.GetLabel(Labels.ClusterUid),
            MemberId = Consensus.MemberId.Parse(claim.GetAnnotation(Labels.MemberId)),
            ClusterId = Planning.ClusterId.Parse(claim.GetAnnotation(Labels.ClusterId)),
            Retained = claim.GetAnnotation(Labels.Retained) is not null,
            Joining = claim.GetAnnotation(Labels.Joining) is not null,
            Verification = claim.GetAnnotation(Labels.Verification),
            Standby = StandbyRecord.Parse(claim.GetAnnotation(Labels.Standby)),
            Source = SourceRecord.Parse(claim.GetAnnotation(Labels.Source)),
            ReplacedBy = ReplacementRecord.Parse(claim.GetAnnotation(Labels.ReplacedBy)),
            ApprovedAt = SourceRecord.ParseTime(claim.GetAnnotation(Labels.ApproveStart)),
            Requested = claim.Spec?.Resources?.Requests?.TryGetValue("storage", out var requested) == true ? requested : null,
            Capacity = claim.Status?.Capacity?.TryGetValue("storage", out var capacity) == true ? capacity : null,
            StorageClass = claim.Spec?.StorageClassName,
            GivenClass = claim.GetAnnotation(Labels.StorageClass),
            GivenBytes = long.TryParse(claim.GetAnnotation(Labels.StorageBytes), out var bytes) ? bytes : null,
            PersistentVolume = claim.Status?.Phase is "Bound" or "Lost" ? claim.Spec?.VolumeName : null,
            Metadata = GivenMetadata.Of(claim.Metadata),
            Terminating = claim.Metadata.DeletionTimestamp is not null,
            OwnerUid = claim.Metadata.OwnerReferences?.FirstOrDefault(owner => owner.Kind == RaftCluster.KindName)?.Uid,
        };
}
