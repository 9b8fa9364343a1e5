// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Backups.Jobs;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <summary>Takes a backup outside the timetable if waiting for the next one would leave the cluster poorly protected.</summary>
internal static class ExtraBackupRule
{
    private const string Initial = "initial", Retry = "retry", Damage = "damage", Gap = "gap", LogSize = "log-size", Wake = "wake";
    private const int ArchiverStartSeconds = 60;

    /// <summary>Minimum delay after a failure or repeated damage, so that a defective store does not cause a stream of backups.</summary>
    private static readonly TimeSpan DefectPause = TimeSpan.FromMinutes(15);

    /// <summary>The time that the archiver needs to discover a new backup.</summary>
    private static readonly TimeSpan ArchiverPause = TimeSpan.FromSeconds(30);

    public static BackupStep? Decide(ScheduleView view) =>
        view.Obstacle is null && view.Unfinished is null && FindCause(view) is { } cause
            ? new BackupStep.CreateBackup(BackupBuilder.Extra(view, cause))
            : null;

    private static string? FindCause(ScheduleView view)
    {
        if (view.Current is not [.., var newest])
            return (view.Spec.Archiving.Enabled ? HasWaitedForArchiver(view) : view.Spec.Immediate) ? Initial : null;

        var previousCause = newest.GetAnnotation(BackupAnnotations.Cause);
        var hasPaused = view.Now >= newest.FinishedAt() + DefectPause;
        if (newest.Status.FailedAt is { } failedAt)
            return hasPaused || (previousCause != Retry && HasStoreRecovered(view, failedAt)) ? Retry : null;
        if (view.Current.Any(each => each.HasFoundDamage() && (each == newest || each.Status.Verification!.At > newest.FinishedAt())))
            return hasPaused || previousCause != Damage ? Damage : null;
        if (HasWokenSince(view, newest))
            return Wake;
        return view.Spec.Archiving.Enabled && view.Status.Archive is { } archive ? FindArchiveCause(view, archive, newest.Status) : null;
    }

    /// <summary>
    /// Whether the first backup has waited long enough for the archiver. The archive needs a full backup as its base. A busy cluster
    /// compacts its log within seconds, so the archiver must be following the log before that backup starts. If the archiver does not
    /// start, its reported lag is used to limit the wait.
    /// </summary>
    private static bool HasWaitedForArchiver(ScheduleView view) => view.Status.ClusterId == view.ClusterId
        && view.Status.Archive is { Message: null, State: not nameof(ArchiverState.Starting) } or { LagSeconds: >= ArchiverStartSeconds };

    /// <summary>Otherwise, the backups of a cluster that was parked would count as stale until the next one is due.</summary>
    private static bool HasWokenSince(ScheduleView view, RaftBackup backup) => view.Cluster?.Status.Conditions?.Any(
        one => one is { Type: ConditionTypes.Hibernated, Reason: "Awake" } && one.LastTransitionTime > backup.CreationTimestamp()) == true;

    private static bool HasStoreRecovered(ScheduleView view, DateTime since) =>
        view.FindStore(view.Spec.StoreRef.Name) is { } store && SuspectStoreRule.IsReachable(store) && store.Status.ProbedAt > since;

    private static string? FindArchiveCause(ScheduleView view, LogArchiveStatus archive, RaftBackupStatus newest)
    {
        if (archive.State is nameof(ArchiverState.Gap) or nameof(ArchiverState.AwaitingBackup))
        {
            // A backup that started after the gap should close it, so wait longer before taking another one.
            var pause = newest.StartedAt < archive.Since ? ArchiverPause : DefectPause;
            return archive.ObservedAt >= newest.CompletedAt + pause ? Gap : null;
        }

        var isLarge = archive.BytesSinceBackup >= view.Spec.Archiving.FullBackupAfterMiB * 1024L * 1024;
        // The size refers to an older backup until the archiver has found the newest one.
        var isCurrent = archive.BackupIndex >= newest.Position?.LogIndex;
        return archive.State == nameof(ArchiverState.Archiving) && isLarge && isCurrent ? LogSize : null;
    }
}
