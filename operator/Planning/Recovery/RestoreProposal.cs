// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.AgentApi;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Recovery;

/// <summary>Selects the backup from which a cluster without survivors is restored.</summary>
/// <remarks>
/// The backup need not be verified: the last verification can be a week old, and the restore compares the same hashes. If the data turns
/// out to be unusable, falling back to an earlier state requires a new approval.
/// </remarks>
internal static class RestoreProposal
{
    /// <summary>Returns null if there is no backup.</summary>
    public static RecoveryStatus? Create(ClusterView view) => Propose(
        view,
        view.Status.Recovery is { State: RecoveryStates.Proposed or RecoveryStates.Approved, Backup: { TargetIndex: not null } reduced }
            ? reduced
            : FindBackups(view).FirstOrDefault());

    /// <summary>Proposes an earlier restore point after a failed restore. Returns null if there is none to fall back to.</summary>
    public static RecoveryStatus? AfterFailure(ClusterView view, AgentFailure failure)
    {
        if (view.Status.Recovery?.Backup is not { } failed || !(failure.IsDamage || failure.Reason == AgentFailureReason.TargetUnreachable))
            return null;

        // The state that a restore in place has saved loses no write.
        if (view.IsReplacingInPlace && view.Status.RestoreInPlace is { Saved: { } saved })
            return Propose(view, saved);

        failed = failed with { TargetRevision = null };
        if (failure.ReachableIndex is { } reachable && reachable >= failed.LogIndex && reachable < (failed.TargetIndex ?? long.MaxValue))
            return Propose(view, failed with { TargetIndex = reachable });

        var next = failed.TargetIndex == failed.LogIndex
            ? FindBackups(view).FirstOrDefault(backup => Rank(view, backup).CompareTo(Rank(view, failed)) < 0)
            : failed;
        return next is null ? null : Propose(view, next with { TargetIndex = next.LogIndex, Access = failed.Access });
    }

    private static RecoveryStatus? Propose(ClusterView view, RecoveryBackup? backup)
    {
        if (backup is null)
            return null;
        // A backup of a former cluster ID may have been approved before. The suffix keeps that approval from matching again.
        var suffix = RestoreSource.CountRecoveriesSince(backup, view.Status) == 0 ? "" : $"/{view.ClusterId}";
        var index = backup.TargetIndex ?? backup.LogIndex;
        return new RecoveryStatus
        {
            State = RecoveryStates.Proposed,
            Proposal = string.Create(CultureInfo.InvariantCulture, $"restore/{backup.Name}/{index}{suffix}"),
            Backup = backup,
            Source = view.Status.Recovery?.Source,
        };
    }

    /// <summary>Returns the backups of this cluster that are not known to be damaged, newest first.</summary>
    private static IEnumerable<RecoveryBackup> FindBackups(ClusterView view) =>
        from resource in view.Observation.Backups.Backups
        where resource is { Metadata.DeletionTimestamp: null, Status: { Phase: BackupPhases.Completed, Position: not null } }
            && resource.Status.Verification?.Result != BackupVerificationStatus.Damaged
        let backup = new RecoveryBackup
        {
            Name = resource.Metadata.Name,
            Store = resource.Status.Store!,
            Path = resource.Status.Path!,
            LogIndex = resource.Status.Position!.LogIndex,
        }
        where RestoreSource.CountRecoveriesSince(backup, view.Status) >= 0
        orderby Rank(view, backup) descending, backup.Name
        select backup;

    /// <summary>Log indexes are comparable only within one history.</summary>
    private static (int, int, long) Rank(ClusterView view, RecoveryBackup backup)
    {
        var history = BackupLocation.TryParse(backup.Path)?.Cluster.GetNumber() ?? 1;
        return (-RestoreSource.CountRecoveriesSince(backup, view.Status), history, backup.LogIndex);
    }
}
