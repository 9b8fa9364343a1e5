// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The state of a standby or of its frozen source, as the leader has last reported it.</summary>
public sealed record FollowStatus
{
    [Description("Following or Stalled; during a promotion Requested, Freezing, Drained and Confirmed; then Promoted. Frozen in a source.")]
    public string? Phase { get; set; }

    [Description("Revision of this cluster. After the promotion, the last revision that came from the source.")]
    public long Revision { get; set; }

    [Description("Latest known revision of the source.")]
    public long SourceRevision { get; set; }

    [Description("At updatedAt, the standby had all writes of the source that were older than this many seconds.")]
    public long LagSeconds { get; set; }

    [Description("Whether the source responds, even to a stalled standby. This rules out a forced promotion.")]
    public bool SourceResponds { get; set; }

    [Description("Whether the source is etcd, which a user must stop during a promotion.")]
    public bool SourceIsEtcd { get; set; }

    [Description("Whether all keys have been compared with the source. A planned promotion waits for this.")]
    public bool Compared { get; set; }

    [Description("Whether users have changed in a source that does not reveal passwords. A promotion then needs an approval.")]
    public bool OldPasswords { get; set; }

    [Description("Number of the latest planned promotion.")]
    public long Attempt { get; set; }

    [Description("Why that promotion was abandoned.")]
    public string? AbandonedBecause { get; set; }

    [Description("Whether a promotion may have frozen the source, and the agent has not released it.")]
    public bool SourceMayBeFrozen { get; set; }

    [Description("Time at which the operator last updated the revisions and the lag.")]
    public DateTime? UpdatedAt { get; set; }
}

/// <summary>Values of <see cref="FollowStatus.Phase"/>.</summary>
public static class StandbyPhases
{
    public const string Following = "Following";
    public const string Stalled = "Stalled";
    public const string Requested = "Requested";
    public const string Freezing = "Freezing";
    public const string Drained = "Drained";
    public const string Confirmed = "Confirmed";
    public const string Promoted = "Promoted";
    public const string Frozen = "Frozen";

    /// <summary>Whether a cluster with this status rejects writes.</summary>
    public static bool RejectsWrites(this FollowStatus? status) => status is { Phase: not Promoted };

    public static bool IsStandby(this FollowStatus? status) => status is { Phase: not (Promoted or Frozen) };

    public static bool IsPromoting(this FollowStatus? status) => status?.Phase is Requested or Freezing or Drained or Confirmed;

    /// <summary>Whether an abandoned promotion may still freeze the source.</summary>
    public static bool IsReleasePending(this FollowStatus? status) => status is { Phase: Following or Stalled, SourceMayBeFrozen: true };
}
