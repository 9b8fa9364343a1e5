// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>The meaning of retained volumes for a new RaftCluster with <c>spec.bootstrap.follow</c>.</summary>
internal enum RetainedStandby
{
    /// <summary>They could belong to a source that has been replaced, so no pod may start.</summary>
    Refused,

    /// <summary>They belong to a standby of the same source, or have passed one of the following two checks.</summary>
    Accepted,

    /// <summary>Their cluster has been promoted from the same source. It starts once an agent has found no successor there.</summary>
    Unchecked,

    /// <summary>They rejected writes when last seen. The client Service waits until the members have confirmed that.</summary>
    Unconfirmed,
}

/// <summary>Keeps a <see cref="StandbyRecord"/> on the PVCs, and judges it when a deleted cluster is created again.</summary>
internal static class StandbyRecordRule
{
    /// <summary>No hash equals this source.</summary>
    private static readonly StandbyRecord Replaced = new(StandbyPhases.Promoted, "replaced");

    public static Step? Decide(ClusterView view) =>
        TryFindCurrent(view, out var current) ? Update(view, current, $"is {current?.Phase.ToLowerInvariant() ?? "not frozen"}") : null;

    /// <summary>Returns null unless the spec has a source, and the cluster is about to start from retained volumes.</summary>
    public static RetainedStandby? Judge(ClusterView view)
    {
        if (view.ClusterId is not null || HashSource(view) is not { } source || HistoryRule.HasBootstrapped(view)
            || FindVolumes(view) is not [var first, ..] volumes)
            return null;
        return FindLatest(volumes) switch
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

    public static Step? AwaitConfirmation(ClusterView view) => Judge(view) == RetainedStandby.Unconfirmed
        ? BootstrapRule.Scale(view) ?? (Step)new Step.Wait(
            "waiting for a quorum of the retained members to confirm that they reject writes; to skip that, remove spec.bootstrap",
            RequeueIntervals.Short)
        : null;

    /// <summary>The refusal must outlast the successor's reachability, so it goes into the record.</summary>
    public static Step? RecordReplacement(ClusterView view) => Update(view, Replaced, "has been replaced");

    public static bool IsReplaced(ClusterView view) => FindVolumes(view).Exists(volume => volume.Standby == Replaced);

    /// <summary>Whether the volumes were last seen as those of a standby or a frozen source.</summary>
    public static bool RejectedWrites(ClusterView view) => FindLatest(FindVolumes(view)) is { Phase: not StandbyPhases.Promoted };

    /// <summary>Returns the leader's report if it has the current state of the cluster.</summary>
    public static MemberReport? FindCurrentReport(ClusterView view) =>
        view.Bootstrapped ? (view.HasQuorum ? view.Leader!.Identity!.Status : null)
        : Judge(view) == RetainedStandby.Unconfirmed ? FindUpToDateLeader(view)
        : null;

    /// <summary>Returns the ID of the cluster on the retained volumes.</summary>
    public static ClusterId FindClusterId(ClusterView view) => FindVolumes(view)[0].ClusterId ?? default;

    /// <summary>Whether the cluster has been a standby of the source in its spec.</summary>
    public static bool HasFollowedSource(ClusterView view) =>
        (TryFindCurrent(view, out var current) ? current : FindLatest(FindVolumes(view)))?.Source == HashSource(view);

    private static Step? Update(ClusterView view, StandbyRecord? record, string state) => view.Deferred.FirstDue(
        from volume in FindVolumes(view)
        where !volume.Terminating && volume.Standby != record
        select new Step.UpdateClaimMetadata(
            $"recording on {volume.Name} that the cluster {state}",
            volume.Name, volume.Uid, new([], new() { [Labels.Standby] = record?.ToString() })));

    /// <summary>Returns false while the state of the cluster is unknown. An ordinary cluster has no record.</summary>
    private static bool TryFindCurrent(ClusterView view, out StandbyRecord? current)
    {
        var (latest, source) = (FindLatest(FindVolumes(view)), HashSource(view));
        if (view is { Bootstrapped: false, ClusterId: not null })
        {
            current = new(StandbyPhases.Following, source ?? "");
            return RestoreSource.IsImport(view.Desired.Cluster);
        }

        var report = FindCurrentReport(view);
        current = report?.Standby?.Status.Phase switch
        {
            null => null,
            StandbyPhases.Frozen => new(StandbyPhases.Frozen, latest?.Source ?? ""),
            StandbyPhases.Promoted => new(StandbyPhases.Promoted, latest?.Source ?? source ?? ""),

            // A promotion is final, but a leader that has just started may not have applied it again.
            _ when latest?.Phase == StandbyPhases.Promoted => latest,
            _ => new(StandbyPhases.Following, source ?? latest?.Source ?? ""),
        };
        return report is not null;
    }

    /// <summary>Returns the volumes of the cluster or, while it has no ID, those with the data of an earlier one.</summary>
    public static List<VolumeView> FindVolumes(ClusterView view) =>
    [
        .. view.Observation.Volumes.Where(volume => view.ClusterId is { } id
            ? volume.ClusterId == id || (!view.Bootstrapped && volume is { Ordinal: 0, MemberId: null }) // the target of the import
            : volume.MemberId is not null && volume.ClusterUid != view.Desired.Uid),
    ];

    /// <summary>The volumes are updated one at a time, so they can differ. A promotion is the record that needs the most care.</summary>
    private static StandbyRecord? FindLatest(List<VolumeView> volumes) =>
        volumes.Select(volume => volume.Standby).OfType<StandbyRecord>().MaxBy(record => record.Phase == StandbyPhases.Promoted);

    /// <summary>A leader that has applied its entire log has the state with which the cluster has stopped.</summary>
    private static MemberReport? FindUpToDateLeader(ClusterView view) => view.Slots.Select(slot => slot.Identity)
        .FirstOrDefault(one => one?.Status is { } own && own.Leader == one.MemberId && own.AppliedIndex >= own.LastLogIndex)?.Status;

    private static string? HashSource(ClusterView view) => view.Desired.Cluster.Spec.Bootstrap?.Follow is { } follow
        ? AgentNames.Hash(string.Join(',', follow.Endpoints.Order(StringComparer.Ordinal)))
        : null;
}
