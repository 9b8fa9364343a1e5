// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The state of a recovery from quorum loss. The operator records each transition before it acts on it.</summary>
public sealed record RecoveryStatus
{
    [Description("None, Proposed, Approved, Fencing, Reforming, Rebuilding or Done.")]
    public string State { get; init; } = RecoveryStates.None;

    [Description("Value of the annotation raft.io/approve-recovery that approves this recovery.")]
    public string? Proposal { get; init; }

    [Description("Member from which the cluster continues.")]
    public RecoverySurvivor? Survivor { get; init; }

    [Description("Backup from which the cluster is restored if no member has survived.")]
    public RecoveryBackup? Backup { get; init; }

    [Description("The annotation raft.io/approve-start of the PVCs that the recovery deletes.")]
    public DateTime? StartApprovedAt { get; init; }

    [Description("Their annotation raft.io/source. It counts until a new PVC has it.")]
    public string? Source { get; init; }
}

/// <summary>The surviving member with the most up-to-date log.</summary>
public sealed record RecoverySurvivor
{
    [Description("Name of the member and its pod.")]
    public string Name { get; init; } = string.Empty;

    [Description("ID of the cluster before the recovery, in hexadecimal.")]
    public string ClusterId { get; init; } = string.Empty;

    [Description("ID of the member before the recovery, in hexadecimal.")]
    public string MemberId { get; init; } = string.Empty;

    [Description("Term of the last entry in the member's log.")]
    public long LastLogTerm { get; init; }

    [Description("Index of the last entry in the member's log.")]
    public long LastLogIndex { get; init; }
}

/// <summary>A completed backup. The restore does not depend on the RaftBackup, which may expire during the recovery.</summary>
public sealed record RecoveryBackup
{
    [Description("Name of the RaftBackup or, in a restore in place, the ID of the backup.")]
    public string Name { get; init; } = string.Empty;

    [Description("Name of the RaftBackupStore.")]
    public string Store { get; init; } = string.Empty;

    [Description("Path of the backup in the store.")]
    public string Path { get; init; } = string.Empty;

    [Description("Index of the last log entry in the backup or, in a restore in place, in the state.")]
    public long LogIndex { get; init; }

    [Description("Index at which the restore stops. If unset, it replays the entire archived log.")]
    public long? TargetIndex { get; init; }

    [Description("Revision at which a restore in place stops instead.")]
    public long? TargetRevision { get; init; }

    [Description("Object with the users, roles and quotas that a restore in place carries into the restored state.")]
    public string? Access { get; init; }
}

/// <summary>A persistent volume that the operator retained when it fenced a member.</summary>
public sealed record FencedVolume
{
    [Description("Name of the PersistentVolume.")]
    public string Name { get; init; } = string.Empty;

    [Description("UID of the deleted PersistentVolumeClaim.")]
    public string ClaimUid { get; init; } = string.Empty;

    [Description("Original reclaim policy. The operator restores it after the recovery if spec.recovery.keepLostVolumes is false.")]
    public string ReclaimPolicy { get; init; } = string.Empty;
}

/// <summary>Values of <see cref="RecoveryStatus.State"/>.</summary>
public static class RecoveryStates
{
    /// <summary>The last proposal was withdrawn.</summary>
    public const string None = "None";

    /// <summary>The operator waits for a user to approve the proposal.</summary>
    public const string Proposed = "Proposed";

    /// <summary>The operator checks the evidence again before it assigns a new cluster ID.</summary>
    public const string Approved = "Approved";

    /// <summary>The operator deletes the PVCs and pods of all members except the survivor.</summary>
    public const string Fencing = "Fencing";

    /// <summary>The survivor or a restored member forms the new cluster.</summary>
    public const string Reforming = "Reforming";

    /// <summary>The cluster accepts writes, and new members are joining it.</summary>
    public const string Rebuilding = "Rebuilding";

    /// <summary>The cluster has returned to its full size.</summary>
    public const string Done = "Done";

    /// <summary>Whether a recovery is proposed or in progress, and has not formed the new cluster yet.</summary>
    public static bool LacksQuorum(this RecoveryStatus? recovery) => recovery?.State is Proposed or Approved or Fencing or Reforming;
}
