// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Lineage;

/// <summary>Keeps a <see cref="StandbyRecord"/> and the latest approval on the PVCs, for the <see cref="StartRule"/>.</summary>
internal static class RoleRecordRule
{
    public static Step? Decide(ClusterView view) =>
        TryFindCurrent(view, out var current) ? Update(view, current, $"is {current?.Phase.ToLowerInvariant() ?? "not frozen"}") : null;

    /// <summary>The refusal must outlast the successor's reachability, so it goes into the record.</summary>
    public static Step? RecordReplacement(ClusterView view) => Update(view, StandbyRecord.Replaced, "has been replaced");

    /// <summary>Helm deletes the annotation with the RaftCluster. Volumes that the spec rejects are not what a user has approved.</summary>
    public static Step? CopyApproval(ClusterView view)
    {
        if (Succession.FindApproval(view) is not { } approval || StartRule.FindObstacle(view)?.Kind == Obstacle.ExistingData)
            return null;

        var text = SourceRecord.Format(approval);
        return view.Deferred.FirstDue(
            from volume in view.Observation.Volumes
            where !volume.Terminating && SourceRecord.Format(volume.ApprovedAt) != text
            select new Step.UpdateClaimMetadata(
                $"recording on {volume.Name} that a user has approved its start",
                volume.Name, volume.Uid, new([], new() { [Labels.ApproveStart] = text })));
    }

    /// <summary>Whether the cluster has been a standby of the source in its spec.</summary>
    public static bool HasFollowedSource(ClusterView view) =>
        (TryFindCurrent(view, out var current) ? current : RetainedVolumes.FindRecord(view))?.Source == RetainedVolumes.HashSource(view);

    private static Step? Update(ClusterView view, StandbyRecord? record, string state) => view.Deferred.FirstDue(
        from volume in RetainedVolumes.Find(view)
        where !volume.Terminating && volume.Standby != record
        select new Step.UpdateClaimMetadata(
            $"recording on {volume.Name} that the cluster {state}",
            volume.Name, volume.Uid, new([], new() { [Labels.Standby] = record?.ToString() })));

    /// <summary>Returns false while the state of the cluster is unknown. An ordinary cluster has no record.</summary>
    private static bool TryFindCurrent(ClusterView view, out StandbyRecord? current)
    {
        var (latest, source) = (RetainedVolumes.FindRecord(view), RetainedVolumes.HashSource(view));
        if (view is { Bootstrapped: false, ClusterId: not null })
        {
            current = new(StandbyPhases.Following, source ?? "");
            return RestoreSource.IsImport(view.Desired.Cluster);
        }

        var report = RetainedVolumes.FindCurrentReport(view);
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
}
