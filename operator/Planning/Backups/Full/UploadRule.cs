// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups.Jobs;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Backups.Full;

/// <summary>Takes the backup as soon as a member can serve as its source. Waiting does not count as an attempt.</summary>
/// <remarks>
/// The rule ignores the Reachable condition. A probe can fail for reasons that do not affect a new backup, such as a missing old key.
/// </remarks>
internal sealed class UploadRule() : JobRule<BackupView, RaftBackupStatus>(Name)
{
    public const string Name = "backup";
    public const int AttemptsMax = 3;

    public override IEnumerable<DueJob> FindDue(BackupView view)
    {
        if (view.Backup.FinishedAt() is not null || view.Cluster is not { } cluster || view.FindStore(view.StoreName) is not { } store)
            yield break;
        var members = SourceMembers.Select(cluster, view.Spec.Source, CountFailures(view));
        if (members is [])
            yield break;

        // All attempts use the same ID, so a retry finds a backup whose result was lost.
        var location = new BackupLocation(
            new ClusterLocation(cluster.Namespace(), cluster.Name(), cluster.Status.ClusterId!),
            $"{view.Backup.CreationTimestamp():yyyyMMdd-HHmmss}-{AgentNames.Hash(view.Backup.Uid())}");
        var schedule = view.Backup.GetAnnotation(BackupAnnotations.Schedule);
        var task = new BackupTask(AgentMounts.Store(store), location, AgentMounts.Members(cluster, members), schedule)
        {
            FindsFolder = true,
        };
        yield return new DueJob(
            store.Name(), location.ToString(),
            name => view.Workload(name, store, task) with { Secrets = AgentMounts.ClientSecrets(cluster) });
    }

    public override BackupPlan<RaftBackupStatus> OnStarted(BackupView view, RaftBackupStatus status, ActiveJobStatus job)
    {
        var attempt = CountFailures(view) + 1;
        return (status with { Attempts = attempt, Store = job.Store, Path = job.Trigger }).ToPlan()
            .WithEvent("BackupStarted", $"starting Job {job.Name} (attempt {attempt} of {AttemptsMax})");
    }

    public override BackupPlan<RaftBackupStatus>? OnSucceeded(
        BackupView view, RaftBackupStatus status, ActiveJobStatus job, AgentResult result)
    {
        if (result.Backup is not { } backup || view.Location is not { Cluster: var cluster } requested)
            return null;

        // The agent has chosen the folder of the cluster's history.
        var folder = BackupLocation.TryParse(backup.Uri)?.Cluster.GetNumber() ?? 1;
        var stored = requested with { Cluster = cluster.WithNumber(folder) };
        var completed = status with
        {
            StartedAt = backup.StartedAt.UtcDateTime,
            CompletedAt = backup.CompletedAt.UtcDateTime,
            Path = stored.ToString(),
            Uri = backup.Uri,
            Rival = backup.Rival,
            Position = new() { ClusterId = cluster.ClusterId, Term = backup.Term, LogIndex = backup.LogIndex, Revision = backup.Revision },
            Content = new() { Keys = backup.Keys, Bytes = backup.Bytes, StoredBytes = backup.StoredBytes, Sha256 = backup.Sha256 },
            Source = new() { Member = backup.Member, SoftwareVersion = backup.SoftwareVersion },
        };
        return completed.ToPlan().WithEvent("BackupCompleted", $"stored revision {backup.Revision} from {backup.Member} at {backup.Uri}");
    }

    public override BackupPlan<RaftBackupStatus> OnFailed(BackupView view, RaftBackupStatus status, FailedJobStatus failure)
    {
        var message = $"attempt {failure.Count} of {AttemptsMax} failed: {failure.Reason}: {failure.Message}";
        return failure.Count < AttemptsMax
            ? status.ToPlan().WithWarning("BackupAttemptFailed", message)
            : (status with { FailedAt = view.Now }).ToPlan().WithWarning("BackupFailed", message);
    }

    private static int CountFailures(BackupView view) => view.Status.FindFailure(Name, view.StoreName)?.Count ?? 0;
}
