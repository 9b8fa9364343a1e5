// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Operator.Api;
using Raft.Operator.Planning.Lineage;
using static Raft.Operator.Api.ConditionTypes;

namespace Raft.Operator.Planning.Reporting;

/// <summary>A problem as <c>status</c> prints it.</summary>
/// <param name="Remedy">Null if the message has the remedy.</param>
/// <param name="Runbook">The name of a page in <c>docs/runbooks</c>, if the problem has one.</param>
internal sealed record ProblemSummary(string Reason, string? Message, string? Remedy, string? Runbook = null);

/// <summary>A row of the table in <see cref="Remedies"/>. A null status or reason matches any.</summary>
internal sealed record Remedy(string Type, bool? Status, string? Reason, string? Runbook = null, string? Advice = null);

/// <summary>
/// The conditions that are problems, each with its runbook and its general advice. The actions that apply to the present state, with their
/// members and commands, are in <c>status.actions</c>.
/// </summary>
internal static class Remedies
{
    private const string RestoreQuorum = "bring back a majority of the members; only if they are gone for good, use `kubectl raft recover`";

    /// <summary>The first row that matches a condition applies.</summary>
    public static readonly ImmutableArray<Remedy> Table =
    [
        new(Available, false, "NoQuorum", "RaftQuorumLost", RestoreQuorum),
        new(Available, false, "ReadOnly", null, "free space, as the next problem describes"),
        new(Available, false, "Corrupt", "RaftDataCorrupt", "wait until the operator has replaced the corrupt member"),
        new(Available, false, StartObstacle.Replaced, "RaftSecondWriter"),
        new(Available, false, null, null, "get a majority of the pods running; `kubectl describe pods` shows what they lack"),

        new(Degraded, true, "NoQuorum", "RaftQuorumLost", RestoreQuorum),
        new(Degraded, true, "NodeDown", "RaftDegraded", "bring the node back, or wait as the message says; do not force-delete the pod"),
        new(Degraded, true, "MemberSick", "RaftDegraded", "check the disk and the network of that member's node"),
        new(Degraded, true, "DataDamaged", "RaftDegraded",
            "the operator replaces the damaged member once enough others are healthy; do not restart it while it runs"),
        new(Degraded, true, ConditionReport.MemberUnhealthy, "RaftDegraded", "wait; if the member stays unhealthy, actions are listed"),
        new(Degraded, true, null, "RaftDegraded"),

        new(QuorumLost, true, null, "RaftQuorumLost", "bring the members back; if they are gone for good, use `kubectl raft recover`"),
        new(RecoveryProposed, true, null, "RaftQuorumLost", "review and approve it with `kubectl raft recover`"),
        new(RecoveryProposed, false, "NoBackup", "RaftQuorumLost"),
        new(RecoveryProposed, false, StartObstacle.Replaced, "RaftSecondWriter"),
        new(RepairBlocked, true, EmergencyReport.DataDiffers, "RaftDataCorrupt"),
        new(RepairBlocked, true, null, "RaftRepairBlocked"),

        new(BootstrapFailed, true, "OperatorNotAuthorized"),
        new(BootstrapFailed, true, StartObstacle.ExistingData),
        new(BootstrapFailed, true, nameof(AgentApi.AgentFailureReason.AuthenticationUndecided)),
        new(BootstrapFailed, true, null, null, "correct spec.bootstrap or the store"),

        new(SecondWriter, true, null, "RaftSecondWriter"),
        new(SecondWriter, null, "SourceUnverified", "RaftSecondWriter"),
        new(Following, false, StandbyPhases.Frozen, null, "keep it frozen, or fail back"),
        new(Following, false, StandbyReport.Unwatched),
        new(Following, false, StandbyReport.PromotionBlocked),
        new(Following, false, null, null, "remove the cause; only if the source is gone for good, use `kubectl raft promote --force`"),
        new(CertificateExpiring, true, null, "RaftStandbyCertificateExpiring",
            "copy the source's current Secret to the one in spec.bootstrap.follow"),

        new(NoSpace, true, "VolumesFull", "RaftVolumesFull", "increase spec.storage.size, or delete keys and compact the history"),
        new(NoSpace, true, null, "RaftNoSpace", "compact the history, delete keys, or raise spec.serverOptions.quotaBackendBytes"),
        new(NearQuota, true, null),
        new(VolumeAtRisk, true, null, null, "increase spec.storage.size; the operator then expands the volumes"),
        new(VolumeDeleting, true, null, "RaftVolumeDeleting"),
        new(StorageResized, false, null, null, "check that the storage class can expand volumes, or move to another class"),
        new(MovingVolumes, null, VolumeReport.CannotStart, null,
            "provide a node and a volume for it; if you have changed spec.storage, reverting that ends the move"),

        new(Stalled, true, "NotCatchingUp", "RaftDegraded", "give the member a faster disk or link, or reduce the writes for a while"),
        new(Stalled, true, "PodRejected"),
        new(Stalled, true, "ClaimRejected"),
        new(Stalled, true, "VolumesLost"),
        new(Stalled, true, VolumeReport.TooSmall),
        new(Stalled, true, StartObstacle.EmptyVolumes),
        new(Stalled, true, StartObstacle.StoreUnreadable),

        new(OpenAccess, true, null),
        new(FieldIgnored, true, null),
        new(SpecValid, false, null, null, "correct the spec"),
        new(ObjectsOwned, false, null, null, $"delete the object, or annotate it with {Labels.AdoptBy}"),
        new(UpgradeBlocked, true, null, null, "remove the cause, or set the previous spec.version again"),
        new(QuorumAtRisk, true, null, "RaftQuorumAtRisk", "add a node first if none is free"),
        new(StepFailing, true, null, null, "remove the cause; the operator then repeats the step"),
        new(Hibernated, null, HibernationReport.Pending, null, "spec.hibernated has no effect until then"),
        new(EarlierBackups, true, null, "RaftEarlierBackups"),
        new(DataRestored, true, null, "RaftDataRestored", "check which writes the applications have lost, and why the volumes were gone"),
        new(RestoringInPlace, true, InPlaceReport.AwaitingApproval),
        new(BackupNameShared, true, null, "RaftBackupNameShared"),
        new(BackupConditionTypes.BackedUp, false, null, null, "find the cause with `kubectl raft backups`, then use `kubectl raft backup`"),
        new(BackupConditionTypes.Archiving, false, null, null, "find the cause with `kubectl describe raftbackupschedules`"),
    ];

    /// <summary>Returns the problems in the conditions, the most important one first.</summary>
    public static IEnumerable<ProblemSummary> FindProblems(RaftClusterStatus status)
    {
        var conditions = status.Conditions ?? [];
        var isUpgradeBlocked = Finding.Read(conditions, UpgradeBlocked) is { Status: true, Reason: not UpgradeReport.ClusterVersionTooOld };
        var isRepairBlocked = Finding.Read(conditions, RepairBlocked)?.Status == true;
        var isStartBlocked = conditions.Any(one => one is { Status: "True", Reason: StartObstacle.ExistingData, Type: BootstrapFailed }
            or { Status: "True", Reason: StartObstacle.EmptyVolumes or StartObstacle.EarlierBackups or StartObstacle.StoreUnreadable });
        var isReplacing = status is { RestoreInPlace.State: InPlaceStates.Restoring or InPlaceStates.Completed }
            && status.Recovery?.State is not (null or RecoveryStates.Done);

        // A blocked start, repair or upgrade explains the unhealthy members. The usual advice for those would do harm.
        foreach (var condition in conditions.OrderBy(one => one.Type is not (RepairBlocked or UpgradeBlocked)))
        {
            var isExpected = (status.Phase == Phases.Creating && condition.Reason is ConditionReport.Creating)
                || condition.Reason is Phases.Hibernated or Phases.Waking or StandbyPhases.Promoted or RestoringInPlace
                || EventReport.IsExpected(condition, status.Phase);
            var isExplained = (isUpgradeBlocked && condition.Reason == ConditionReport.MemberUnhealthy)
                || ((isRepairBlocked || isStartBlocked) && condition.Type is Available or Degraded or QuorumLost)
                || ((isStartBlocked || isReplacing) && condition.Type is BackupConditionTypes.BackedUp or BackupConditionTypes.Archiving);
            if (!isExpected && !isExplained && Table.FirstOrDefault(row => Matches(row, condition)) is { } remedy)
                yield return new(condition.Reason ?? condition.Type, condition.Message, remedy.Advice, remedy.Runbook);
        }
    }

    private static bool Matches(Remedy row, ClusterCondition condition) => row.Type == condition.Type
        && (row.Status is null || condition.Status == (row.Status.Value ? "True" : "False"))
        && (row.Reason is null || row.Reason == condition.Reason);
}
