// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Reporting;

/// <summary>A problem as <c>status</c> prints it.</summary>
/// <param name="Runbook">The name of a page in <c>docs/runbooks</c>, if the problem has one.</param>
internal sealed record ProblemSummary(string Reason, string? Message, string Remedy, string? Runbook = null);

/// <summary>The advice of <c>status</c> for each problem.</summary>
internal static class Remedies
{
    private const string FollowMessage = "follow the message";

    /// <summary>The conditions that are problems, with the advice for the reasons that have none of their own.</summary>
    private static readonly Dictionary<(string Type, string Status), string> ByCondition = new()
    {
        [(ConditionTypes.Available, "False")] = "get a majority of the pods running; `kubectl describe pods` shows what they lack",
        [(ConditionTypes.Degraded, "True")] = "the operator repairs members; if one stays unhealthy, use `kubectl raft replace`",
        [(ConditionTypes.QuorumLost, "True")] = "bring the members back; if they are gone for good, use `kubectl raft recover`",
        [(ConditionTypes.RecoveryProposed, "True")] = "review and approve it with `kubectl raft recover`",
        [(ConditionTypes.BootstrapFailed, "True")] = "correct spec.bootstrap or the store",
        [(ConditionTypes.RepairBlocked, "True")] = FollowMessage,
        [(ConditionTypes.SecondWriter, "True")] = FollowMessage,
        [(ConditionTypes.SecondWriter, "Unknown")] = FollowMessage,
        [(ConditionTypes.CertificateExpiring, "True")] = "copy the source's current Secret to the one in spec.bootstrap.follow",
        [(ConditionTypes.OpenAccess, "True")] = FollowMessage,
        [(ConditionTypes.VolumeDeleting, "True")] = FollowMessage,
        [(ConditionTypes.FieldIgnored, "True")] = FollowMessage,
        [(ConditionTypes.NoSpace, "True")] = FollowMessage,
        [(ConditionTypes.VolumeAtRisk, "True")] = "increase spec.storage.size; the operator then expands the volumes",
        [(ConditionTypes.NearQuota, "True")] = "set spec.compaction, delete keys, or raise spec.serverOptions.quotaBackendBytes",
        [(ConditionTypes.SpecValid, "False")] = "correct the spec",
        [(ConditionTypes.ObjectsOwned, "False")] = $"delete the object, or annotate it with {Labels.AdoptBy}",
        [(ConditionTypes.StorageResized, "False")] = "check that the storage class can expand volumes, or move to another class",
        [(ConditionTypes.UpgradeBlocked, "True")] = "follow the message, or set the previous spec.version again",
        [(ConditionTypes.QuorumAtRisk, "True")] = "add a node if none is free, and follow the message",
        [(ConditionTypes.StepFailing, "True")] = "remove the cause; the operator then repeats the step",
        [(ConditionTypes.EarlierBackups, "True")] = "if you need that data, create a RaftCluster with spec.bootstrap.backup",
        [(BackupConditionTypes.BackedUp, "False")] = "find the cause with `kubectl raft backups`, then use `kubectl raft backup`",
        [(BackupConditionTypes.Archiving, "False")] = "find the cause with `kubectl describe raftbackupschedules`",
    };

    private static readonly Dictionary<string, string> ByReason = new()
    {
        ["NodeDown"] = "bring the node back, or wait as the message says; do not force-delete the pod",
        ["MemberSick"] = "check the disk and the network of that member's node; to move the member, use `kubectl raft replace`",
        ["NoQuorum"] = "bring back a majority of the members; only if they are gone for good, use `kubectl raft recover`",
        ["ReadOnly"] = "free space, as the next problem describes",
        ["VolumesFull"] = "increase spec.storage.size, or delete keys and compact the history",
        ["QuotaExceeded"] = "compact the history, delete keys, or raise spec.serverOptions.quotaBackendBytes",
        ["Corrupt"] = "wait until the operator has replaced the corrupt member",
        ["DataDamaged"] = "the operator replaces the damaged member once enough others are healthy; do not restart it while it runs",
        ["PodTrouble"] = FollowMessage,
        ["OOMKilled"] = FollowMessage,
        ["CannotObserve"] = FollowMessage,
        ["OperatorNotAuthorized"] = FollowMessage,
        ["ExistingData"] = FollowMessage,
        [SuccessionReport.Replaced] = FollowMessage,
    };

    /// <summary>Returns the problems in the conditions, the most important one first.</summary>
    public static IEnumerable<ProblemSummary> FindProblems(RaftClusterStatus status)
    {
        var conditions = status.Conditions ?? [];
        var isUpgradeBlocked = Finding.Read(conditions, ConditionTypes.UpgradeBlocked)?.Status == true;
        var isRepairBlocked = Finding.Read(conditions, ConditionTypes.RepairBlocked)?.Status == true;

        // A blocked repair or upgrade explains the unhealthy members. The usual advice for those would do harm.
        var ordered = conditions.OrderBy(one => one.Type is not (ConditionTypes.RepairBlocked or ConditionTypes.UpgradeBlocked));
        foreach (var condition in ordered)
        {
            var isExpected = (status.Phase == Phases.Creating && condition.Reason is ConditionReport.Creating)
                || condition.Reason is Phases.Hibernated or Phases.Waking || EventReport.IsExpected(condition, status.Phase);
            var isExplained = (isUpgradeBlocked && condition.Reason == ConditionReport.MemberUnhealthy)
                || (isRepairBlocked && condition.Type is ConditionTypes.Available or ConditionTypes.Degraded or ConditionTypes.QuorumLost);
            if (!isExpected && !isExplained && Find(condition) is { } remedy)
                yield return new(condition.Reason ?? condition.Type, condition.Message, remedy, FindRunbook(condition));
        }
    }

    private static string? FindRunbook(ClusterCondition condition) => condition switch
    {
        { Reason: "Corrupt" or EmergencyReport.DataDiffers } => "RaftDataCorrupt",
        { Reason: "NoQuorum" } or { Type: ConditionTypes.QuorumLost or ConditionTypes.RecoveryProposed } => "RaftQuorumLost",
        { Reason: "VolumesFull" } => "RaftVolumesFull",
        { Reason: "QuotaExceeded" } => "RaftNoSpace",
        { Reason: SuccessionReport.Replaced } or { Type: ConditionTypes.SecondWriter } => "RaftSecondWriter",
        { Reason: "NotCatchingUp" } or { Type: ConditionTypes.Degraded } => "RaftDegraded",
        { Type: ConditionTypes.RepairBlocked } => "RaftRepairBlocked",
        { Type: ConditionTypes.QuorumAtRisk } => "RaftQuorumAtRisk",
        { Type: ConditionTypes.VolumeDeleting } => "RaftVolumeDeleting",
        { Type: ConditionTypes.CertificateExpiring } => "RaftStandbyCertificateExpiring",
        _ => null,
    };

    /// <summary>Returns null if the condition is no problem.</summary>
    private static string? Find(ClusterCondition condition) =>
        ByCondition.TryGetValue((condition.Type, condition.Status), out var general)
            ? ByReason.GetValueOrDefault(condition.Reason ?? "", general)
        : condition is { Type: ConditionTypes.Stalled, Reason: "PodRejected" or "ClaimRejected" or "VolumesLost" or VolumeReport.TooSmall }
            ? FollowMessage
        : condition is { Type: ConditionTypes.Following, Reason: StandbyReport.Unwatched or StandbyReport.PromotionBlocked } ? FollowMessage
        : condition is { Type: ConditionTypes.Following, Reason: StandbyPhases.Frozen } ? "keep it frozen, delete it, or fail back"
        : condition is { Type: ConditionTypes.RecoveryProposed, Reason: "NoBackup" } ? FollowMessage
        : condition is { Type: ConditionTypes.Hibernated, Reason: HibernationReport.Pending } ? "spec.hibernated has no effect until then"
        : StandbyReport.IsProblem(condition) ? "remove the cause; only if the source is gone for good, use `kubectl raft promote --force`"
        : condition is { Type: ConditionTypes.MovingVolumes, Reason: VolumeReport.CannotStart }
            ? "provide a node and a volume for it; if you have changed spec.storage, reverting that ends the move"
        : condition is { Type: ConditionTypes.Stalled, Reason: "NotCatchingUp" }
            ? "give the member a faster disk or link, or reduce the writes until it has caught up"
        : null;
}
