// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Guards a rolling update that changes the image: takes the backup before it, verifies the first updated member (the canary), and raises
/// the cluster version after it.
/// </summary>
internal static class UpgradeRule
{
    private const int DefaultCanaryTimeoutSeconds = 600;

    /// <summary>Each failed comparison adds this time to the pause before the next.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(15);

    /// <summary>Returns null if the rolling update may proceed.</summary>
    public static Step? Decide(ClusterView view) => (view.Upgrade.Record, Advance(view)) switch
    {
        (_, { State: UpgradeStates.Stopped } stopped) =>
            new Step.Wait($"the upgrade has stopped: {stopped.Failure}", RequeueIntervals.Long),
        (_, { State: UpgradeStates.BackingUp } upgrade) => BackUp(view, upgrade),

        // These transitions change the pod template, which follows the recorded state.
        ({ State: UpgradeStates.BackingUp }, _) => new Step.Wait("the upgrade begins", RequeueIntervals.Short),
        ({ State: not UpgradeStates.RolledBack }, { State: UpgradeStates.RolledBack }) =>
            new Step.Wait("the rollback begins", RequeueIntervals.Short),

        ({ State: UpgradeStates.Verifying }, { State: not UpgradeStates.Verifying }) =>
            new Step.Wait("the canary has passed", TimeSpan.FromSeconds(1)),
        (_, { State: UpgradeStates.Verifying }) => Verify(view),
        _ => null,
    };

    public static Step? RaiseClusterVersion(ClusterView view) =>
        view.Desired.Cluster.Spec.Updates is { Hold: false, HoldClusterVersion: not true } && view.IsRolledOut
        && Advance(view) is null or { State: UpgradeStates.Completed }
        && view.Upgrade.MaxClusterVersion is var version && version > view.Upgrade.ClusterVersion
            ? new UpgradeStep.RaiseClusterVersion($"all members support cluster version {version}", view.Leader!.Pod!, version)
            : null;

    /// <summary>Returns the upgrade with the state that follows from the observation.</summary>
    public static UpgradeStatus? Advance(ClusterView view)
    {
        if (view.Upgrade.Record is not { } upgrade)
            return null;
        var updates = view.Desired.Cluster.Spec.Updates;
        var failed = updates.AutoRollback == true ? UpgradeStates.RolledBack : UpgradeStates.Stopped;
        upgrade = upgrade with { RollbackPossible = view.Upgrade.CanRollBack(upgrade) };
        return upgrade.State switch
        {
            UpgradeStates.BackingUp when updates.BackupStoreRef is null || FindBackup(view)?.IsUsable() == true =>
                upgrade with { State = UpgradeStates.Verifying },
            UpgradeStates.Verifying when Canaries(view).Select(DescribeDifference).OfType<string>().FirstOrDefault() is { } difference =>
                upgrade with { State = failed, Failure = difference },
            UpgradeStates.Verifying or UpgradeStates.Rolling when view.IsRolledOut => upgrade with { State = UpgradeStates.Completed },
            UpgradeStates.Verifying when Canaries(view).Any(canary => canary.Verdict == CanaryVerdict.Agrees) =>
                upgrade with { State = UpgradeStates.Rolling },
            UpgradeStates.Verifying when updates.AutoRollback == true && FindUnhealthyCanary(view) is { } late && IsOverdue(view, late) =>
                upgrade with { State = failed, Failure = DescribeUnhealthy(late) },
            UpgradeStates.Stopped => upgrade with { State = failed },
            _ => upgrade,
        };
    }

    public static RaftBackup? FindBackup(ClusterView view) =>
        view.Observation.Backups.Backups.FirstOrDefault(backup => backup.Name() == view.Upgrade.Record?.Backup);

    /// <summary>Whether the member runs a new image that has not passed the verification.</summary>
    public static bool IsCanary(ClusterView view, MemberSlot slot) =>
        view.Upgrade.IsUnverified && view.Desired.Problems.Count == 0
        && slot.Pod is { Terminating: false } pod && pod.TemplateHash == view.DesiredHash && slot.Ordinal < view.Desired.Replicas;

    /// <summary>Returns the comparison of the present canary with the present pods, or null.</summary>
    public static CanaryComparison? FindComparison(ClusterView view) => view.Observation.Comparison is { } comparison
        && comparison.Pods[0].Uid == Canaries(view).FirstOrDefault()?.Pod!.Uid && comparison.AppliesTo(view.Observation.Pods)
            ? comparison
            : null;

    public static MemberSlot? FindUnhealthyCanary(ClusterView view) =>
        Canaries(view).FirstOrDefault(canary => canary is not { Healthy: true, CaughtUp: true });

    public static bool IsOverdue(ClusterView view, MemberSlot canary) =>
        (view.Now - canary.Pod!.CreatedAt).TotalSeconds
        >= (view.Desired.Cluster.Spec.Updates.CanaryTimeoutSeconds ?? DefaultCanaryTimeoutSeconds)
        && !CatchUp.IsAdvancing(view, canary);

    public static string DescribeUnhealthy(MemberSlot canary) =>
        $"{canary.Name} is not healthy with the new image: {canary.Ailment?.Description ?? canary.Trouble ?? "it has not caught up"}";

    private static IEnumerable<MemberSlot> Canaries(ClusterView view) => view.Slots.Where(slot => IsCanary(view, slot));

    private static string? DescribeDifference(MemberSlot canary) => canary switch
    {
        { Verdict: CanaryVerdict.Differs or CanaryVerdict.Outvoted } => $"the data of {canary.Name} differs from that of other members",
        { Pod: { Ready: false, ExitCode: DamagedMemberRule.DataDamaged } } =>
            $"with the new image, {canary.Name} reports that its data is damaged or differs from that of other members",
        _ => null,
    };

    private static Step? BackUp(ClusterView view, UpgradeStatus upgrade) => FindBackup(view) is not null
        ? WaitUnlessUrgent(view, $"the upgrade waits for RaftBackup {upgrade.Backup}", RequeueIntervals.Medium)
        : new UpgradeStep.CreateUpgradeBackup($"creating RaftBackup {upgrade.Backup} before the upgrade", new RaftBackup
        {
            Metadata = new V1ObjectMeta { Name = upgrade.Backup, NamespaceProperty = view.Desired.Names.Namespace },
            Spec = new RaftBackupSpec
            {
                ClusterRef = new LocalReference { Name = view.Desired.Names.Cluster },
                StoreRef = view.Desired.Cluster.Spec.Updates.BackupStoreRef!,
            },
        });

    /// <summary>The rolling update restarts the canary. A stuck member is left out, as the new template may be its remedy.</summary>
    private static Step? Verify(ClusterView view)
    {
        if (Canaries(view).FirstOrDefault() is not { IsCurrent: true, Pod: { } pod } canary)
            return null;
        if (canary.Volume is not { } volume)
            return new Step.Wait($"waiting for the PVC of {canary.Name}", RequeueIntervals.Short);

        var activity = $"comparing the data of {canary.Name} with that of the other members";
        switch (FindComparison(view))
        {
            case { Verdict: { } verdict }:
                return new UpgradeStep.RecordVerdict($"the comparison of {canary.Name} has the result {verdict}", pod, volume, verdict);
            case { Error: null }:
                return WaitUnlessUrgent(view, activity, RequeueIntervals.Short);
            case { } failed when view.Now - failed.StartedAt < RetryInterval * failed.EarlierErrors.Count:
                return WaitUnlessUrgent(view, $"{activity} has failed, and will be repeated: {failed.Error}", RequeueIntervals.Medium);
        }

        var others = view.Slots.Where(slot => slot.IsVoter && slot.Ordinal != canary.Ordinal && !slot.IsStuckAt(view.Now)).ToList();
        return others.Count > 0 && others.TrueForAll(slot => slot.IsCurrent)
            ? new UpgradeStep.VerifyCanary(
                activity, pod, [.. others.Select(slot => slot.Pod!)], view.Slots.Max(slot => slot.Identity?.Status?.StoreBytes) ?? 0)
            : null;
    }

    /// <summary>A member must leave a PVC that is marked for deletion, however long a backup or a hash takes.</summary>
    private static Step.Wait? WaitUnlessUrgent(ClusterView view, string reason, TimeSpan interval) =>
        view.Move.IsActive && view.Slots.Any(view.HasDoomedVolume) ? null : new(reason, interval);
}
