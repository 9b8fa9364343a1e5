// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Lineage;

/// <summary>
/// Answers whether a cluster may start; see <c>docs/explanation/starting.md</c>. A manifest, such as one that Git applies again, must
/// neither start a cluster whose standby has taken over, nor put an empty cluster in the place of one that had data.
/// </summary>
internal static class StartRule
{
    /// <summary>Returns null if the cluster may start. A running cluster has no obstacle, so that its pods can restart.</summary>
    public static StartObstacle? FindObstacle(ClusterView view)
    {
        if (FindReplacement(view) is { } replacement)
            return replacement;

        // A cluster gets its ID only after it has passed the following checks.
        return view.ClusterId is null
            ? FindExistingData(view) ?? FindEmptyVolumes(view) ?? FindOpenCheck(view) ?? EarlierBackupsRule.FindObstacle(view)
            : null;
    }

    /// <summary>Returns null if a recovery may form a new cluster. The pods keep running, because the quorum may return.</summary>
    public static StartObstacle? FindRecoveryObstacle(ClusterView view, RecoveryStatus recovery)
    {
        // A backup, or a survivor that lags, can be older than a freeze. A standby has never been anything else.
        var survivor = view.Slots.FirstOrDefault(slot => slot.Name == recovery.Survivor?.Name)?.Identity?.Status;
        var rejectsWrites = view.Status.Standby.IsStandby() || survivor?.Standby?.Status.RejectsWrites() == true;
        return !rejectsWrites && Succession.Find(view, view.Observation.Freeze) is { } succession
            ? DescribeReplacement(view, succession, "No recovery starts, because both could accept writes.")
            : null;
    }

    /// <summary>Whether pods serve that the operator has not started. Velero restores them together with their StatefulSet.</summary>
    public static bool HasRestoredPods(ClusterView view) => view.StatefulSetReplicas > 0
        && view.Observation.Pods.Any(pod => pod is { Ready: true, Terminating: false } && pod.ClusterUid != view.Desired.Uid);

    private static StartObstacle? FindReplacement(ClusterView view)
    {
        var isStarting = view.Bootstrapped
            ? view.StatefulSetReplicas == 0 && (view.Progress.WasParked || view.Observation.StatefulSet is not null)
            : view.Slots.All(slot => slot.Identity is null);
        var succession = isStarting && !view.IsParked ? Succession.Find(view, view.Observation.Freeze) : null;
        if (succession is null || StartsWithoutWrites(view))
            return null;

        var effect = HasRestoredPods(view)
            ? "Another tool has started the pods of this cluster, so it accepts writes too. To stop them, set spec.hibernated."
            : "No pod starts, because both could accept writes.";
        return DescribeReplacement(view, succession, effect);
    }

    private static StartObstacle DescribeReplacement(ClusterView view, Succession succession, string effect)
    {
        var cause = $"{succession.Describe(view.Desired.Names)} {effect}";
        var approval = StartActions.Approve(view.Desired.Names, succession);
        var approve = $"{approval.Description}, run: {approval.Command}";
        if (succession.ConcernsOtherData)
        {
            const string Keep = "Keep the PVCs of this cluster: they may have the only copy of data that the other cluster never had.";
            return new(Obstacle.Replaced, $"{cause} {Keep} {approve}", [approval]);
        }

        var failback = StartActions.FailBack(view.Desired.Names);
        var force = succession.WasForced
            ? $" The promotion was forced, so {succession.Successor} may lack the last writes: salvage them from this cluster. "
                + StartActions.DescribeDrill(succession.Successor!)
            : "";
        var message = $"{cause} Remove this manifest, also from Git.{force} {failback.Description} {approve}";
        return new(Obstacle.Replaced, message, [failback, approval]);
    }

    /// <summary>Whether the cluster will be a standby or frozen. <c>spec.bootstrap.follow</c> has no effect on existing data.</summary>
    private static bool StartsWithoutWrites(ClusterView view)
    {
        if (view.Bootstrapped)
            return view.Status.Standby.RejectsWrites();
        var hasRetainedData = view.ClusterId is null && RetainedVolumes.Find(view).Count > 0;
        return hasRetainedData ? RetainedVolumes.RejectedWrites(view) : view.Desired.Cluster.Spec.Bootstrap?.Follow is not null;
    }

    private static StartObstacle? FindExistingData(ClusterView view)
    {
        var (names, bootstrap) = (view.Desired.Names, view.Desired.Cluster.Spec.Bootstrap);
        if (bootstrap is null or { Backup.Optional: true } || HistoryRule.HasBootstrapped(view)
            || RetainedVolumes.Judge(view) is not (null or RetainedStandby.Refused))
            return null;
        var used = view.Slots.FirstOrDefault(
            slot => slot.Volume?.MemberId is null ? slot.Identity is not null : slot.Volume.ClusterUid != view.Desired.Uid);
        if (used is null)
            return null;

        var cause = bootstrap.Follow is null ? ""
            : RetainedVolumes.IsReplaced(view) ? " Its standby has been promoted, but it would accept writes too."
            : " It is not known to be frozen, or a standby of this source, so it may accept writes.";
        var start = StartActions.StartFromVolumes(view);
        var discard = StartActions.Discard(names, "The PVCs may have the only copy of that data. To discard it");
        var message = $"PVC {names.Claim(used.Ordinal)} was used by an earlier cluster.{cause} To keep its data, use another name for the "
            + $"RaftCluster. {start.Description}: {start.Command}. {discard.Description}, run: {discard.Command}";
        return new(Obstacle.ExistingData, message, [start, discard]);
    }

    /// <summary>A tool has restored the PVCs, but not the files, or the volumes have been wiped.</summary>
    private static StartObstacle? FindEmptyVolumes(ClusterView view)
    {
        if (!view.Slots.All(slot => slot.IsUninitialized(view.Desired.Uid)) || RefillsEmptyVolumes(view)
            || view.Observation.Volumes.FirstOrDefault(one => one is { ClusterId: not null, Terminating: false }) is not { } volume)
            return null;

        var result = view.Desired.Cluster.Spec.Bootstrap switch
        {
            null => "start empty",
            { Follow: not null } => "start as a standby of spec.bootstrap.follow again",
            _ => "start from spec.bootstrap again",
        };
        var discard = StartActions.Discard(view.Desired.Names, $"To give up all writes of that cluster, and {result}");
        var message = $"PVC {volume.Name} belongs to cluster {volume.ClusterId}, but no volume has any data, so no new cluster forms. "
            + "To get the data back, restore the files of the volumes, or restore a backup under another name. "
            + $"{discard.Description}, run: {discard.Command}";
        return new(Obstacle.EmptyVolumes, message, [discard]);
    }

    /// <summary>An optional restore exists for this case, and a standby has no writes of its own.</summary>
    private static bool RefillsEmptyVolumes(ClusterView view) => view.Desired.Cluster.Spec.Bootstrap switch
    {
        { Backup.Optional: true } => true,
        { Follow: not null } => RetainedVolumes.FindRecord(view)?.Phase == StandbyPhases.Following,
        _ => false,
    };

    private static StartObstacle? FindOpenCheck(ClusterView view) => (view.IsParked ? null : RetainedVolumes.Judge(view)) switch
    {
        RetainedStandby.Unchecked => new(
            Obstacle.Unchecked, "checking that no standby has replaced the retained cluster",
            [StartActions.StartFromVolumes(view)]),
        RetainedStandby.Unconfirmed => new(
            Obstacle.Unconfirmed,
            "waiting for a quorum of the retained members to confirm that they reject writes; to skip that, remove spec.bootstrap",
            [StartActions.StartFromVolumes(view)]),
        _ => null,
    };
}
