// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using k8s;
using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Backups.Full;

/// <summary>
/// Copies the result of a finished backup to an annotation, and back. Tools such as Velero drop the status, so a restored RaftBackup would
/// otherwise take a new backup under the old name.
/// </summary>
internal static class ResultRule
{
    public static BackupPlan<RaftBackupStatus>? Restore(BackupView view) =>
        view.Status is { Path: null, FailedAt: null } && Read(view) is { } result
            ? result.ToPlan().WithEvent("ResultRestored", $"the annotation {BackupAnnotations.Result} names {result.Path}")
            : null;

    public static BackupStep? Record(BackupView view)
    {
        if (view.Backup.FinishedAt() is null || view.IsDeleting)
            return null;

        var result = view.Status with { ObservedGeneration = null, Conditions = null, Jobs = null, Phase = null };
        var value = KubernetesJson.Serialize(new Result(view.Backup.Name(), result));
        return view.Backup.GetAnnotation(BackupAnnotations.Result) == value ? null : new BackupStep.RecordResult(value);
    }

    /// <summary>Ignores an annotation that was copied to a manifest for another backup.</summary>
    private static RaftBackupStatus? Read(BackupView view)
    {
        try
        {
            return view.Backup.GetAnnotation(BackupAnnotations.Result) is { } text
                && KubernetesJson.Deserialize<Result>(text) is { Status: { } status } result
                && (result.Name, status.Store, BackupLocation.TryParse(status.Path)?.Cluster.Name)
                    == (view.Backup.Name(), view.Spec.StoreRef.Name, view.Spec.ClusterRef.Name)
                    ? status with { Jobs = null }
                    : null;
        }
        catch (Exception error) when (error is JsonException or FormatException)
        {
            return null;
        }
    }

    private sealed record Result(string Name, RaftBackupStatus Status);
}
