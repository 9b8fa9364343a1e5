// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Plugin.Commands;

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
        ["DataDamaged"] = "the operator replaces one damaged member; if there are several, choose one with `kubectl raft replace`",
        ["PodTrouble"] = FollowMessage,
        ["OOMKilled"] = FollowMessage,
        ["CannotObserve"] = FollowMessage,
        ["OperatorNotAuthorized"] = FollowMessage,
        ["ExistingData"] = FollowMessage,
    };

    /// <summary>Returns null if the condition is no problem.</summary>
    public static string? Find(ClusterCondition condition) =>
        ByCondition.TryGetValue((condition.Type, condition.Status), out var general)
            ? ByReason.GetValueOrDefault(condition.Reason ?? "", general)
        : condition is { Type: ConditionTypes.Stalled, Reason: "PodRejected" or "ClaimRejected" or "VolumesLost" or VolumeReport.TooSmall }
            ? FollowMessage
        : condition is { Type: ConditionTypes.Following, Reason: StandbyReport.Unwatched or StandbyReport.PromotionBlocked } ? FollowMessage
        : condition is { Type: ConditionTypes.Following, Reason: StandbyPhases.Frozen } ? "keep it frozen, delete it, or fail back"
        : condition is { Type: ConditionTypes.Hibernated, Reason: HibernationReport.Pending } ? "spec.hibernated has no effect until then"
        : StandbyReport.IsProblem(condition) ? "remove the cause; only if the source is gone for good, use `kubectl raft promote --force`"
        : condition is { Type: ConditionTypes.MovingVolumes, Reason: VolumeReport.CannotStart }
            ? "provide a node and a volume for it; if you have changed spec.storage, reverting that ends the move"
        : condition is { Type: ConditionTypes.Stalled, Reason: "NotCatchingUp" }
            ? "give the member a faster disk or link, or reduce the writes until it has caught up"
        : null;
}
