// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Backups.Jobs;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Backups.Full;

/// <summary>Derives the phase and the conditions of a RaftBackup.</summary>
internal static class BackupReport
{
    /// <summary>The reason in the Verified condition while a test restore is starting or running normally.</summary>
    public const string Verifying = "Verifying";

    public static RaftBackupStatus Create(BackupView view, RaftBackupStatus status) => view.WithConditions(
        status with { Phase = Phase(status) },
        Ready(view, status),
        (BackupConditionTypes.Completed, Completed(view, status)),
        (BackupConditionTypes.Verified, status.CompletedAt is null ? null : Verified(view, status)),
        (BackupConditionTypes.Copied, status.CompletedAt is null || !view.CopyStoreNames.Any() ? null : Copied(view, status)));

    /// <summary>A backup is ready after its first verification, if it has one. Later ones matter only if they find damage.</summary>
    private static ReadyState Ready(BackupView view, RaftBackupStatus status) => status switch
    {
        { CompletedAt: null } => ReadyState.Of(Completed(view, status), isStalled: status.FailedAt is not null),
        { Verification.Result: BackupVerificationStatus.Damaged } => ReadyState.Stalled(Verified(view, status)),
        { Verification.Result: not BackupVerificationStatus.Verified } or { Verification: null } when view.Spec.Verify =>
            ReadyState.Reconciling(Verified(view, status)),
        _ => new(Completed(view, status)),
    };

    private static string Phase(RaftBackupStatus status) => status switch
    {
        { CompletedAt: not null } => BackupPhases.Completed,
        { FailedAt: not null } => BackupPhases.Failed,
        { Jobs.Active.Purpose: UploadRule.Name } => BackupPhases.Running,
        _ => BackupPhases.Pending,
    };

    private static Finding Completed(BackupView view, RaftBackupStatus status)
    {
        var failure = status.FindFailure(UploadRule.Name, view.StoreName);
        var cluster = $"RaftCluster {view.Spec.ClusterRef.Name}";
        var attempt = $"attempt {status.Attempts} of {UploadRule.AttemptsMax}";
        return Phase(status) switch
        {
            BackupPhases.Completed => new(true, "Completed", $"stored at {status.Uri}"),
            BackupPhases.Running when view.Observed.ActiveJob?.StartProblem is { } problem => new(false, problem.Reason, problem.Message),
            BackupPhases.Running => new(false, "Running", $"{attempt} is running in Job {status.Jobs?.Active?.Name}"),
            BackupPhases.Pending when view.FindStoreProblem(view.StoreName) is { } problem => new(false, problem.Reason, problem.Message),
            BackupPhases.Pending when view.Cluster is null => new(false, "ClusterNotFound", $"{cluster} does not exist"),
            BackupPhases.Pending when SourceMembers.Select(view.Cluster) is [] =>
                new(false, "ClusterUnavailable", $"waiting until {cluster} has a leader and a healthy member"),
            _ when failure is not null => new(false, failure.Reason, $"{attempt} failed: {failure.Message}"),
            _ => new(false, "Pending", "the backup has not started yet"),
        };
    }

    private static Finding Verified(BackupView view, RaftBackupStatus status)
    {
        var problem = VerifyRule.FindSpecProblem(view.Spec.Verification) ?? view.FindJobProblem(status, VerifyRule.Name, view.StoreName);
        return status.Verification switch
        {
            { Result: BackupVerificationStatus.Damaged } damage => new(false, "BackupDamaged", damage.Message ?? string.Empty),
            _ when VerifyRule.IsPending(view.Backup, status) =>
                new(null, problem?.Reason ?? Verifying, problem?.Message ?? "waiting for the result of the test restore"),
            { Result: BackupVerificationStatus.Verified } restore => VerifyRule.DescribeRestore(restore),
            _ => new(null, "NotRequested", $"set the annotation {BackupAnnotations.Verify} to verify this backup"),
        };
    }

    private static Finding Copied(BackupView view, RaftBackupStatus status)
    {
        if (view.CopyStoreNames.Except(status.CopiedTo ?? []).FirstOrDefault() is not { } store)
            return new Finding(true, "Copied", "each store has a copy");
        if (status.Verification?.Result == BackupVerificationStatus.Damaged)
            return new Finding(false, "BackupDamaged", "a damaged backup is not copied");
        var obstacle = view.FindStoreProblem(view.StoreName) ?? CopyRule.FindIdentityConflict(view, store);
        return (obstacle ?? view.FindJobProblem(status, CopyRule.Name, store)) is { } problem
            ? new Finding(false, problem.Reason, $"cannot copy to {store}: {problem.Message}")
            : new Finding(false, "Copying", $"waiting for the copy to {store}");
    }
}
