// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Reporting;

/// <summary>An event about a RaftCluster.</summary>
/// <param name="IsWarning">Whether the event reports a problem.</param>
/// <param name="Reason">The reason, as one word in CamelCase.</param>
/// <param name="Message">A human-readable message.</param>
internal sealed record ClusterEvent(bool IsWarning, string Reason, string Message);

/// <summary>Selects the condition changes that are published as events.</summary>
/// <remarks>
/// A healthy new cluster produces events only for its creation steps, for becoming available and for reaching its full size.
/// </remarks>
internal static class EventReport
{
    // For these conditions, True indicates a problem.
    private static readonly HashSet<string> Problems =
    [
        ConditionTypes.Degraded, ConditionTypes.BootstrapFailed, ConditionTypes.QuorumLost, ConditionTypes.NoSpace,
        ConditionTypes.UpgradeBlocked, ConditionTypes.QuorumAtRisk, ConditionTypes.StepFailing, ConditionTypes.NearQuota,
        ConditionTypes.EarlierBackups, ConditionTypes.VolumeAtRisk, ConditionTypes.OpenAccess, ConditionTypes.VolumeDeleting,
        ConditionTypes.FieldIgnored, ConditionTypes.RepairBlocked, ConditionTypes.SecondWriter, ConditionTypes.CertificateExpiring,
        ConditionTypes.BackupNameShared, ConditionTypes.DataRestored,
    ];

    // The events of steps and of other conditions already cover these conditions.
    private static readonly HashSet<string> Redundant =
    [
        ConditionTypes.Progressing, ConditionTypes.Restoring, ConditionTypes.RecoveryProposed, ConditionTypes.UpToDate,
        ConditionTypes.Ready, ConditionTypes.Reconciling, ConditionTypes.Stalled, ConditionTypes.MovingVolumes, ConditionTypes.Hibernated,
        ConditionTypes.RestoringInPlace,
    ];

    /// <summary>Returns the events for the condition changes between two successive statuses.</summary>
    public static IEnumerable<ClusterEvent> Compare(RaftClusterStatus? before, RaftClusterStatus after)
    {
        if (after.Bootstrap?.Mirror?.SplitRevisions > (before?.Bootstrap?.Mirror?.SplitRevisions ?? 0))
            yield return new ClusterEvent(true, "TransactionSplit", "the mirror applied a large revision of etcd in several transactions");
        if (after.QuotaCompactedAt > (before?.QuotaCompactedAt ?? DateTime.MinValue))
        {
            yield return new ClusterEvent(
                true, "HistoryCompacted",
                "the store was nearly full, so its oldest history was compacted. A standby that lags behind it must be created again. "
                + "To keep more, raise the quota; to keep less, set spec.compaction");
        }


        foreach (var condition in after.Conditions ?? [])
        {
            if (Redundant.Contains(condition.Type))
                continue;
            var previous = before?.Conditions?.FirstOrDefault(other => other.Type == condition.Type);
            if (!IsWorthAnEvent(previous, condition) || IsExpected(condition, after.Phase))
                continue;
            // Do not report recovery from a problem that was never reported.
            if (IsDesired(condition) && IsExpected(previous, before?.Phase))
                continue;
            var isWarning = !IsDesired(condition) && condition.Reason is not (VolumeReport.Resizing or StandbyPhases.Promoted);
            var reason = isWarning && condition.Type == ConditionTypes.QuorumLost ? condition.Type : condition.Reason ?? condition.Type;
            yield return new ClusterEvent(isWarning, reason, $"{condition.Type} is {condition.Status}: {condition.Message}");
        }
    }

    private static bool IsWorthAnEvent(ClusterCondition? previous, ClusterCondition condition)
    {
        // Backups and schedules publish their own events.
        if (condition.Type is BackupConditionTypes.BackedUp or BackupConditionTypes.Archiving)
            return false;
        if (condition.Status == "Unknown" || condition.Reason is ConditionReport.Creating or Phases.Hibernated or Phases.Waking)
            return false;
        return IsDesired(condition)
            ? previous is { Status: not "Unknown" } && (!IsDesired(previous) || previous.Reason == ConditionReport.Creating)
            : previous?.Status != condition.Status || previous.Reason != condition.Reason;
    }

    /// <summary>Whether the condition merely reflects a member that is briefly unhealthy during scaling, a move or an update.</summary>
    public static bool IsExpected(ClusterCondition? condition, string? phase) =>
        phase is Phases.Scaling or Phases.Moving or Phases.Updating
        && condition is { Type: ConditionTypes.Degraded, Reason: ConditionReport.MemberUnhealthy };

    private static bool IsDesired(ClusterCondition condition) =>
        condition.Status == (Problems.Contains(condition.Type) ? "False" : "True");
}
