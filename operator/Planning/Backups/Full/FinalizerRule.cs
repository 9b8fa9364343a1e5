// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Backups.Full;

/// <summary>
/// Holds a finalizer while the deletion policy is Delete. The rule gives up after a timeout, because leftover objects are better than a
/// namespace that cannot be deleted.
/// </summary>
internal static class FinalizerRule
{
    public const string Finalizer = "raft.io/backup-objects";

    private static readonly TimeSpan TimeoutPerStore = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns the deadline for the deletion. The timeout starts when the operator observes the deletion, so operator downtime does not
    /// count.
    /// </summary>
    public static DateTime? GiveUpAt(BackupView view) =>
        view.Status.DeletionStartedAt + TimeoutPerStore * (1 + view.CopyStoreNames.Count());

    public static BackupPlan<RaftBackupStatus>? Decide(BackupView view)
    {
        var remove = view.Execute(new BackupStep.RemoveFinalizer(Finalizer));
        if (view.Spec.DeletionPolicy != RaftBackupSpec.Delete)
            return view.Backup.HasFinalizer(Finalizer) ? remove : null;
        if (!view.IsDeleting)
            return view.Backup.HasFinalizer(Finalizer) ? null : view.Execute(new BackupStep.AddFinalizer(Finalizer));

        var remaining = string.Join(", ", DeletionRule.FindRemainingStores(view));
        if (remaining.Length == 0)
            return remove;
        if (GiveUpAt(view) is not { } limit)
            return new(view.Status with { DeletionStartedAt = view.Now });
        return view.Now < limit
            ? null
            : remove.WithWarning("DeletionAbandoned", $"failed to delete {view.Status.Path} from {remaining}; delete the objects manually");
    }
}
