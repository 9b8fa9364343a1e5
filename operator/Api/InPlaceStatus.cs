// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The state of a restore in place. The operator records each transition before it acts on it.</summary>
public sealed record InPlaceStatus
{
    [Description("Verifying, Proposed, Saving, Restoring, Completed, Canceling or Canceled.")]
    public string State { get; init; } = InPlaceStates.Verifying;

    [Description("Time at which the state was entered.")]
    public DateTime Since { get; init; }

    [Description("Value of the annotation raft.io/restore-in-place that has requested this restore.")]
    public string Request { get; init; } = string.Empty;

    [Description("Value of the annotation raft.io/approve-restore that approves it.")]
    public string? Proposal { get; init; }

    [Description("Storage class and size with which the trial of a replacement volume has succeeded.")]
    public string? TriedVolumes { get; init; }

    [Description("The verified state that will be restored.")]
    public RecoveryBackup? Target { get; init; }

    [Description("Time up to which that state has the writes.")]
    public DateTime? StateAt { get; init; }

    [Description("Revision of that state.")]
    public long? Revision { get; init; }

    [Description("Number of writes after that state, at the time of the preview.")]
    public long? Writes { get; init; }

    [Description("Number of keys that differ from that state, at the time of the preview.")]
    public long? Keys { get; init; }

    [Description("Why the current state cannot be saved. The proposal then gives it up.")]
    public string? SaveProblem { get; init; }

    [Description("Number that distinguishes this pause of the writes from earlier ones.")]
    public long? Pause { get; init; }

    [Description("The state that the latest restore in place has replaced.")]
    public RecoveryBackup? Saved { get; init; }

    [Description("Why the restore was canceled.")]
    public string? Cause { get; init; }
}

/// <summary>Values of <see cref="InPlaceStatus.State"/>.</summary>
public static class InPlaceStates
{
    /// <summary>A Job restores the target into a scratch directory, and a pod tries a new volume.</summary>
    public const string Verifying = "Verifying";

    /// <summary>The operator waits for an approval, and then for other operations to end.</summary>
    public const string Proposed = "Proposed";

    /// <summary>The writes pause, and a Job puts the last state into the store.</summary>
    public const string Saving = "Saving";

    /// <summary>A recovery from the target replaces the members. It cannot be canceled.</summary>
    public const string Restoring = "Restoring";

    public const string Completed = "Completed";

    /// <summary>The operator resumes the writes, and removes the Job and the annotations.</summary>
    public const string Canceling = "Canceling";

    public const string Canceled = "Canceled";

    /// <summary>Whether the restore has been requested, and can still be canceled.</summary>
    public static bool IsPreparing(this InPlaceStatus? status) => status?.State is Verifying or Proposed or Saving;

    /// <summary>Whether the restore may have a Job, a trial pod or annotations.</summary>
    public static bool IsOpen(this InPlaceStatus? status) => status is { State: not (Completed or Canceled) };
}
