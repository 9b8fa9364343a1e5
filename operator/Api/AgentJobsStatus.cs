// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The status fields that RaftBackupStore, RaftBackup and RaftBackupSchedule share.</summary>
public abstract record JobOwnerStatus
{
    [Description("Generation of the resource that this status describes.")]
    public long? ObservedGeneration { get; set; }

    [Description("Conditions of the resource.")]
    [XListType(XListType.Map)]
    [XListMapKeys("type")]
    public IList<ClusterCondition>? Conditions { get; set; }

    [Description("Jobs that the operator runs for this resource, one at a time.")]
    public AgentJobsStatus? Jobs { get; set; }
}

/// <summary>
/// The active and failed Jobs. The operator records each Job before creating it, so that a restart neither loses nor repeats an attempt.
/// </summary>
public sealed record AgentJobsStatus
{
    [Description("Number of Jobs started so far.")]
    public long Started { get; set; }

    [Description("The Job that is starting or running.")]
    public ActiveJobStatus? Active { get; set; }

    [Description("Tasks whose last Job has failed.")]
    public IList<FailedJobStatus>? Failures { get; set; }
}

public sealed record ActiveJobStatus
{
    [Description("Name of the Job.")]
    public string Name { get; set; } = string.Empty;

    [Description("UID of the Job. Unset until the Job exists.")]
    public string? Uid { get; set; }

    [Description("Task of the Job: probe, backup, verify, copy, retention, delete or rollback.")]
    public string Purpose { get; set; } = string.Empty;

    [Description("RaftBackupStore to which the task applies.")]
    public string Store { get; set; } = string.Empty;

    [Description("Identifies the change or request that made the Job necessary.")]
    public string? Trigger { get; set; }

    [Description("Time from which the deadline of the Job is measured.")]
    public DateTime StartedAt { get; set; }

    [Description("True if a ResourceQuota requires limits.")]
    public bool? NeedsLimits { get; set; }
}

public sealed record FailedJobStatus
{
    [Description("Name of the last failed Job. If its pod has ended, the operator keeps the Job for its logs.")]
    public string Name { get; set; } = string.Empty;

    [Description("Task of the Job.")]
    public string Purpose { get; set; } = string.Empty;

    [Description("RaftBackupStore to which the task applies.")]
    public string Store { get; set; } = string.Empty;

    [Description("Identifies the change or request that made the Job necessary.")]
    public string? Trigger { get; set; }

    [Description("Number of consecutive failures.")]
    public int Count { get; set; }

    [Description("Time of the last failure.")]
    public DateTime At { get; set; }

    [Description("Cause of the last failure, as one word in CamelCase.")]
    public string Reason { get; set; } = string.Empty;

    [Description("Explanation of the last failure.")]
    public string Message { get; set; } = string.Empty;
}
