// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Lineage;

/// <summary>The meaning of retained volumes for a new RaftCluster with <c>spec.bootstrap.follow</c>.</summary>
internal enum RetainedStandby
{
    /// <summary>They could belong to a source that has been replaced.</summary>
    Refused,

    /// <summary>They belong to a standby of the same source, or have passed one of the following two checks.</summary>
    Accepted,

    /// <summary>Their cluster has been promoted from the same source.</summary>
    Unchecked,

    /// <summary>They rejected writes when last seen.</summary>
    Unconfirmed,
}

/// <summary>Reads the records on the PVCs, which are all that remains of a deleted RaftCluster.</summary>
internal static class RetainedVolumes
{
    /// <summary>Returns the volumes of the cluster or, while it has no ID, those with the data of an earlier one.</summary>
    public static List<VolumeView> Find(ClusterView view) =>
    [
        .. view.Observation.Volumes.Where(volume => view.ClusterId is { } id
            ? volume.ClusterId == id || (!view.Bootstrapped && volume is { Ordinal: 0, MemberId: null }) // the target of the import
            : volume.MemberId is not null && volume.ClusterUid != view.Desired.Uid),
    ];

    /// <summary>Returns null unless the spec has a source, and the cluster is about to start from retained volumes.</summary>
    public static RetainedStandby? Judge(ClusterView view)
    {
        if (view.ClusterId is not null || HashSource(view) is not { } source || HistoryRule.HasBootstrapped(view)
            || Find(view) is not [var first, ..] volumes)
            return null;
        return FindRecord(view) switch
        {
            _ when volumes.Exists(volume => volume.ClusterId != first.ClusterId) => RetainedStandby.Refused,
            { Phase: StandbyPhases.Following } record when record.Source == source => RetainedStandby.Accepted,
            { Phase: StandbyPhases.Promoted } record when record.Source == source && !IsReplaced(view) =>
                view.Observation.Bootstrap.Job is { Result.IsReplaced: false } job && job.OwnerUid == view.Desired.Uid
                    ? RetainedStandby.Accepted
                    : RetainedStandby.Unchecked,
            null or { Phase: StandbyPhases.Promoted } => RetainedStandby.Refused,
            _ => FindUpToDateLeader(view)?.Standby?.Status.RejectsWrites() == true ? RetainedStandby.Accepted : RetainedStandby.Unconfirmed,
        };
    }

    /// <summary>The volumes are updated one at a time, so they can differ. A promotion is the record that needs the most care.</summary>
    public static StandbyRecord? FindRecord(ClusterView view) =>
        Find(view).Select(volume => volume.Standby).OfType<StandbyRecord>().MaxBy(record => record.Phase == StandbyPhases.Promoted);

    /// <summary>Returns the source that this cluster follows or has replaced.</summary>
    public static SourceRecord? FindSource(ClusterView view) =>
        Find(view).Select(volume => volume.Source).OfType<SourceRecord>().MaxBy(record => record.PromotedAt)
        ?? SourceRecord.Parse(view.Status.Recovery?.Source);

    public static bool IsReplaced(ClusterView view) => Find(view).Exists(volume => volume.Standby == StandbyRecord.Replaced);

    /// <summary>Whether the volumes were last seen as those of a standby or a frozen source.</summary>
    public static bool RejectedWrites(ClusterView view) => FindRecord(view) is { Phase: not StandbyPhases.Promoted };

    /// <summary>Whether it was this cluster that was frozen, and not an earlier or later one with its name.</summary>
    public static bool WasFrozen(ClusterView view, FreezeRecord freeze) =>
        freeze.ClusterUid == view.Desired.Uid || Find(view).Exists(volume => volume.Standby?.Phase == StandbyPhases.Frozen);

    /// <summary>Returns the leader's report if it has the current state of the cluster.</summary>
    public static MemberReport? FindCurrentReport(ClusterView view) =>
        view.Bootstrapped ? (view.HasQuorum ? view.Leader!.Identity!.Status : null)
        : Judge(view) == RetainedStandby.Unconfirmed ? FindUpToDateLeader(view)
        : null;

    public static string? HashSource(ClusterView view) => view.Desired.Cluster.Spec.Bootstrap?.Follow is { } follow
        ? AgentNames.Hash(string.Join(',', follow.Endpoints.Order(StringComparer.Ordinal)))
        : null;

    /// <summary>A leader that has applied its entire log has the state with which the cluster has stopped.</summary>
    private static MemberReport? FindUpToDateLeader(ClusterView view) => view.Slots.Select(slot => slot.Identity)
        .FirstOrDefault(one => one?.Status is { } own && own.Leader == one.MemberId && own.AppliedIndex >= own.LastLogIndex)?.Status;
}
