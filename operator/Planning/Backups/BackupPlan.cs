// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Backups;

/// <summary>The next status of a store, backup or schedule, and steps that do not depend on each other.</summary>
/// <remarks>
/// The status is written first, and only if the resource has not changed since it was read. It never assumes that a step succeeds, so the
/// operator can stop at any point.
/// </remarks>
internal sealed record BackupPlan<TStatus>(TStatus Status, params IReadOnlyList<BackupStep> Steps)
    where TStatus : JobOwnerStatus
{
    public IReadOnlyList<ClusterEvent> Events { get; init; } = [];

    /// <summary>When to reconcile the resource again, even if no object has changed.</summary>
    public DateTime? RequeueAt { get; init; }

    public BackupPlan<TStatus> WithEvent(string reason, string message) => this with { Events = [.. Events, new(false, reason, message)] };

    public BackupPlan<TStatus> WithWarning(string reason, string message) => this with { Events = [.. Events, new(true, reason, message)] };

    public BackupPlan<TStatus> RequeueAtEarliest(DateTime now, params DateTime?[] times) =>
        this with { RequeueAt = times.Where(time => time > now).Min() };
}

internal static class BackupPlanExtensions
{
    public static BackupPlan<TStatus> ToPlan<TStatus>(this TStatus status)
        where TStatus : JobOwnerStatus => new(status);
}

/// <summary>An idempotent change to a Kubernetes object.</summary>
internal abstract record BackupStep
{
    public sealed record CreateJob(V1Job Job) : BackupStep;

    public sealed record DeleteJob(string Name, string Uid) : BackupStep;

    public sealed record ApplyArchiver(V1Deployment Deployment) : BackupStep;

    public sealed record DeleteArchiver(string Name, string Uid) : BackupStep;

    public sealed record CreateBackup(RaftBackup Backup) : BackupStep;

    public sealed record DeleteBackup(string Name, string Uid) : BackupStep;

    public sealed record RequestVerification(string Backup, string Request) : BackupStep;

    public sealed record RecordResult(string Value) : BackupStep;

    public sealed record RequestProbe(string Store, string Request) : BackupStep;

    public sealed record AddFinalizer(string Name) : BackupStep;

    public sealed record RemoveFinalizer(string Name) : BackupStep;
}
