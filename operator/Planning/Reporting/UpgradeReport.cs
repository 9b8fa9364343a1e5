// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Computes the <see cref="ConditionTypes.UpgradeBlocked"/> condition.</summary>
internal static class UpgradeReport
{
    public const string ClusterVersionTooOld = "ClusterVersionTooOld";

    /// <summary>Returns null if there is no upgrade.</summary>
    public static Finding? Create(ClusterView view)
    {
        if (view.Upgrade.IsClusterTooOld)
            return new Finding(true, ClusterVersionTooOld, DescribeOldCluster(view));
        if (UpgradeRule.Advance(view) is not { } upgrade)
            return null;

        var back = $"set spec.version to {ImageName.VersionOf(upgrade.From)}";
        return upgrade.State switch
        {
            _ when view.Upgrade.IsRollbackRefused => new Finding(
                true, "RollbackImpossible",
                $"{upgrade.From} does not support cluster version {view.Upgrade.ClusterVersion}, so the members keep {upgrade.To}; set "
                + $"spec.version to {ImageName.VersionOf(upgrade.To)} again, or restore a backup into a new cluster"),
            UpgradeStates.Stopped => new Finding(true, "CanaryDataDiffers", $"{upgrade.Failure}; to roll back, {back}"),
            UpgradeStates.RolledBack => new Finding(
                true, "RolledBack", $"{upgrade.Failure}; the operator uses {upgrade.From}. Before you try {upgrade.To} again, {back}"),
            UpgradeStates.BackingUp when UpgradeRule.FindBackup(view)?.FinishedAt() is not null => new Finding(
                true, "BackupFailed",
                $"RaftBackup {upgrade.Backup} has failed; delete it to try again, or remove spec.updates.backupStoreRef"),
            UpgradeStates.BackingUp when UpgradeRule.FindBackup(view)?.Status.Conditions?
                .FirstOrDefault(condition => condition.Reason is "StoreNotFound" or "StoreInvalid") is { } problem =>
                new Finding(true, "BackupFailed", $"{problem.Message}; correct the store or spec.updates.backupStoreRef"),
            UpgradeStates.BackingUp => new Finding(
                false, upgrade.State, $"waiting for RaftBackup {upgrade.Backup}; to skip it, remove spec.updates.backupStoreRef"),
            UpgradeStates.Verifying when UpgradeRule.FindUnhealthyCanary(view) is { } canary && IsFailing(view, canary) =>
                new Finding(true, "CanaryNotReady", $"{UpgradeRule.DescribeUnhealthy(canary)}; to roll back, {back}"),
            UpgradeStates.Verifying when UpgradeRule.FindComparison(view) is { Verdict: null, EarlierErrors: [_, _, .., var error] } =>
                new Finding(true, "HashFailed", $"the members' hashes keep failing: {error}; read their logs, or to roll back, {back}"),
            UpgradeStates.Verifying when UpgradeRule.FindComparison(view) is { } running =>
                new Finding(false, upgrade.State, $"the members have been hashing their data since {running.StartedAt:u}"),
            _ => new Finding(false, upgrade.State, $"upgrade from {upgrade.From} to {upgrade.To}"),
        };
    }

    /// <summary>The version is set back first, because the upgrade would otherwise follow at once, with no hold for a rollback.</summary>
    private static string DescribeOldCluster(ClusterView view)
    {
        var (upgrade, spec) = (view.Upgrade, view.Desired.Cluster.Spec);
        var (version, release) = upgrade.Bridge;
        var tag = upgrade.MaxClusterVersion < version ? release : ImageName.VersionOf(upgrade.Image);
        string?[] steps =
        [
            $"set spec.version to {tag}",
            spec.Updates.Hold ? "remove spec.updates.hold" : null,
            spec.Updates.HoldClusterVersion == true ? "remove spec.updates.holdClusterVersion" : null,
            spec.Hibernated == true ? "remove spec.hibernated" : null,
            $"wait until status.clusterVersion is {version}",
        ];
        return $"the members keep {upgrade.Image}, because the cluster must first reach cluster version {version} with release "
            + $"{release}; {string.Join(", ", steps.OfType<string>())}, and then set spec.version to {spec.Version} "
            + $"again. Releases that do not support version {version} cannot run afterwards";
    }

    /// <summary>A new pod can be unschedulable for a moment.</summary>
    private static bool IsFailing(ClusterView view, MemberSlot canary) =>
        canary.Pod is { Problem: not null, Node: not null } || UpgradeRule.IsOverdue(view, canary);
}
