// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups.Jobs;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Backups.Full;

/// <summary>Restores a completed backup and compares its hashes. Retries after an inconclusive result.</summary>
internal sealed class VerifyRule() : JobRule<BackupView, RaftBackupStatus>(Name)
{
    public const string Name = "verify";

    /// <summary>Whether a verification has been requested and has no conclusive result yet.</summary>
    public static bool IsPending(RaftBackup backup, RaftBackupStatus status)
    {
        var request = backup.GetAnnotation(BackupAnnotations.Verify);
        return status.FailedAt is null && (IsConclusive(status)
            ? request is not null && request != status.Verification!.Request
            : request is not null || backup.Spec.Verify);
    }

    public static AgentProblem? FindSpecProblem(VerificationPodSpec? spec) =>
        ResourceValidator.Validate("spec.verification.resources", spec?.Resources).FirstOrDefault() is { } problem
            ? new AgentProblem("InvalidSpec", problem)
            : null;

    public static Finding DescribeRestore(BackupVerificationStatus restore) => restore switch
    {
        { LogDamage: { } damage } => new(false, "LogDamaged", $"the backup is intact, but the archived log is damaged: {damage}"),
        { LogCompared: true } => new(true, "Verified", $"restored in {restore.Seconds} s; the hashes match before and after the replay"),
        _ => new(true, "Verified", $"restored in {restore.Seconds} s; the hashes of the full backup match"),
    };

    public override IEnumerable<DueJob> FindDue(BackupView view)
    {
        if (view.Status.CompletedAt is null || !IsPending(view.Backup, view.Status) || FindSpecProblem(view.Spec.Verification) is not null)
            yield break;
        if (IsSuperseded(view) || view.FindStore(view.StoreName) is not { } store || view.Location is not { } location)
            yield break;
        var members = FindMembersToCompare(view, location);
        var task = new VerifyTask(AgentMounts.Store(store), location, AgentMounts.Scratch) { Members = members };
        var secrets = members is null ? [] : AgentMounts.ClientSecrets(view.Cluster!);
        yield return new DueJob(
            store.Name(), view.Backup.GetAnnotation(BackupAnnotations.Verify),
            name => view.Workload(name, store, task) with { Capacity = view.Spec.Verification, Secrets = secrets });
    }

    public override BackupPlan<RaftBackupStatus>? OnSucceeded(
        BackupView view, RaftBackupStatus status, ActiveJobStatus job, AgentResult result)
    {
        if (result.Verification is not { } restore)
            return null;
        var verification = new BackupVerificationStatus
        {
            Result = BackupVerificationStatus.Verified,
            At = view.Now,
            Seconds = (long)Math.Ceiling(restore.Seconds),
            LogCompared = restore.ReplayCompared,
            LogDamage = restore.LogDamage,
            Request = job.Trigger,
        };
        var (plan, message) = ((status with { Verification = verification }).ToPlan(), DescribeRestore(verification).Message);
        return restore.LogDamage is null ? plan.WithEvent("BackupVerified", message) : plan.WithWarning("BackupDamaged", message);
    }

    public override BackupPlan<RaftBackupStatus> OnFailed(BackupView view, RaftBackupStatus status, FailedJobStatus failure)
    {
        var isDamage = view.Observed.ActiveJob?.Result?.Failure?.IsDamage == true;
        var verification = new BackupVerificationStatus
        {
            Result = isDamage ? BackupVerificationStatus.Damaged : BackupVerificationStatus.Inconclusive,
            At = view.Now,
            Message = failure.Message,
            Request = failure.Trigger,
        };
        return (isDamage || !IsConclusive(status) ? status with { Verification = verification } : status).ToPlan()
            .WithWarning(isDamage ? "BackupDamaged" : "VerificationInconclusive", failure.Message);
    }

    /// <summary>
    /// Whether the verification has failed and the schedule has a newer backup. Only the verification of a schedule's newest backup is
    /// retried. Otherwise, test restores would accumulate during a persistent failure.
    /// </summary>
    private static bool IsSuperseded(BackupView view) => view.Schedule?.Status.LastCompletedAt > view.Status.CompletedAt
        && view.Status.FindFailure(Name, view.StoreName) is { } failure
        && failure.Trigger == view.Backup.GetAnnotation(BackupAnnotations.Verify);

    private static bool IsConclusive(RaftBackupStatus status) =>
        status.Verification?.Result is BackupVerificationStatus.Verified or BackupVerificationStatus.Damaged;

    /// <summary>
    /// Returns the members to compare against, if any. While the archive keeps up with the cluster, the replayed log can be compared with
    /// the state of a live member.
    /// </summary>
    private static MemberAccess? FindMembersToCompare(BackupView view, BackupLocation location) =>
        view is { Cluster: { } cluster, Schedule: { } schedule }
        && cluster.Status.ClusterId == location.Cluster.GetIdOfMembers()
        && schedule.Spec.StoreRef.Name == view.StoreName
        && Finding.Read(schedule.Status.Conditions, BackupConditionTypes.Archiving)?.Status == true
        && SourceMembers.Select(cluster) is [_, ..] members
            ? AgentMounts.Members(cluster, members)
            : null;
}
