// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups.Full;
using Raft.Operator.Planning.Backups.Jobs;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <summary>
/// Runs retention in each store after a backup, a verification or a policy change, when the store is full, and daily. The agent
/// selects the objects, because only it can read the manifests.
/// </summary>
internal sealed class RetentionRule() : JobRule<ScheduleView, RaftBackupScheduleStatus>(Name)
{
    public const string Name = "retention";

    /// <summary>Maximum number of backup IDs in a task. It keeps the task far below the 128 KiB limit of an environment variable.</summary>
    private const int KnownBackupsMax = 2000;

    private static readonly TimeSpan Interval = TimeSpan.FromDays(1);

    /// <summary>
    /// How long a damaged RaftBackup is kept, even without its objects, so that Prometheus has time to evaluate the alert.
    /// </summary>
    private static readonly TimeSpan DamageRecordLifetime = TimeSpan.FromDays(1);

    public override IEnumerable<DueJob> FindDue(ScheduleView view)
    {
        // Skip retention while the cluster is down, because a restore may need any of the backups.
        if (view.Obstacle is not null || SourceMembers.Select(view.Cluster) is [])
            yield break;
        foreach (var store in view.StoreNames.Select(view.FindStore).OfType<RaftBackupStore>())
        {
            var last = view.Status.Retention?.FirstOrDefault(run => run.Store == store.Name());
            if (FindTrigger(view, store.Name()) is not { } trigger || (last?.Trigger == trigger && view.Now < last.At + Interval))
                continue;
            // Postpone retention during a restore, because the operator does not know which objects it needs. The next periodic check
            // tries again.
            if (view.StoresInUseByRestores.Value.Contains(store.Name()))
                continue;
            yield return new DueJob(
                store.Name(), trigger, name => new(view.Owner, name, CreateTask(view, store)) { Store = store, Cluster = view.Cluster });
        }
    }

    public override BackupPlan<RaftBackupScheduleStatus>? OnSucceeded(
        ScheduleView view, RaftBackupScheduleStatus status, ActiveJobStatus job, AgentResult result)
    {
        if (result.Retention is not { } outcome)
            return null;
        var isTruncated = outcome.AbsentBackupIds.Count >= RetentionResult.IdsMax;
        var run = new RetentionRunStatus { Store = job.Store, At = view.Now, Trigger = isTruncated ? null : job.Trigger };
        var others = (status.Retention ?? []).Where(other => other.Store != job.Store && view.StoreNames.Contains(other.Store));
        status = status with { Retention = [.. others, run] };
        if (job.Store == view.Spec.StoreRef.Name)
        {
            status = status with
            {
                Expired = [.. view.Created.Where(backup => outcome.AbsentBackupIds.Contains(IdOf(backup))).Select(backup => backup.Name())],
                PendingDeletions = outcome.PendingBackupIds is [] ? null : [.. outcome.PendingBackupIds],
            };
        }

        var message = $"deleted {outcome.DeletedBackups} backups and {outcome.DeletedSegments} log segments from {job.Store}";
        return outcome is { DeletedBackups: 0, DeletedSegments: 0 }
            ? status.ToPlan()
            : status.ToPlan().WithEvent("RetentionDeleted", message);
    }

    public override BackupPlan<RaftBackupScheduleStatus> OnFailed(
        ScheduleView view, RaftBackupScheduleStatus status, FailedJobStatus failure) =>
        status.ToPlan().WithWarning("RetentionFailed", $"failed to apply retention to {failure.Store}: {failure.Message}");

    /// <summary>
    /// Whether a Job is reading the backup or a verification is about to start. Deleting such a backup would make it appear damaged.
    /// </summary>
    private static bool IsInUse(RaftBackup backup) => backup.Status.Jobs?.Active is not null
        || (backup.Status.Conditions ?? []).Any(condition => condition.Reason == BackupReport.Verifying);

    /// <summary>Returns the trigger for retention, or null if this schedule has not tried to write to the store yet.</summary>
    private static string? FindTrigger(ScheduleView view, string store)
    {
        var newest = view.Current.LastOrDefault(backup =>
            backup.Status.Store == store ? backup.FinishedAt() is not null : backup.Status.CopiedTo?.Contains(store) == true);
        var full = view.Current.SelectMany(backup => backup.Status.Jobs?.Failures ?? [])
            .LastOrDefault(failure => failure.Store == store && failure.Reason == nameof(AgentFailureReason.StoreFull));
        return newest is null && full is null
            ? null
            : AgentNames.Hash($"{view.Owner.Generation()}/{newest?.Uid()}/{view.LastVerified?.Uid()}/{full?.Name}");
    }

    private static RetentionTask CreateTask(ScheduleView view, RaftBackupStore store)
    {
        var keep = view.Spec.Retention;
        // The window also applies while archiving is disabled, so that a short pause does not discard the archive.
        var hasArchive = store.Name() == view.Spec.StoreRef.Name;
        var policy = new RetentionSettings(keep.Last, keep.Daily, keep.Weekly, keep.Monthly, hasArchive ? keep.RecoveryWindowDays : 0);
        var known = view.Current.Where(backup => backup.Status.CompletedAt is not null && backup.Status.Store == store.Name())
            .Where(backup => !backup.HasFoundDamage() || view.Now >= backup.Status.Verification!.At + DamageRecordLifetime);
        return new RetentionTask(AgentMounts.Store(store), view.Location!.WithNumber(view.HistoryNumber), view.Owner.Name(), policy)
        {
            KnownBackupIds = [.. known.Select(IdOf).OfType<string>().Take(KnownBackupsMax)],
            // Only the primary store has a record of verifications.
            ProtectedBackupIds = [.. view.Current.Where(IsInUse).Append(view.LastVerified).Select(IdOf).OfType<string>()],
        };
    }

    private static string? IdOf(RaftBackup? backup) => BackupLocation.TryParse(backup?.Status.Path)?.BackupId;
}
