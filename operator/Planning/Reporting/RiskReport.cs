// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Computes the conditions that warn about a cluster that otherwise looks healthy.</summary>
internal static class RiskReport
{
    public static IEnumerable<(string Type, Finding Finding)> Create(ClusterView view, Step step)
    {
        yield return (ConditionTypes.QuorumAtRisk, Placement(view));
        yield return (ConditionTypes.VolumeDeleting, VolumeReport.Deleting(view));
        (string Type, Finding? Problem)[] warnings =
        [
            (ConditionTypes.RepairBlocked, EmergencyReport.Create(view)),
            (ConditionTypes.SecondWriter, StartReport.CreateWarning(view)),
            (ConditionTypes.CertificateExpiring, StandbyReport.WarnOfExpiry(view)),
            (ConditionTypes.StepFailing, StuckSteps(view.Deferred.Remaining(step))),
            (ConditionTypes.NearQuota, StoreSizeReport.NearQuota(view)),
            (ConditionTypes.VolumeAtRisk, Volumes(view)),
            (ConditionTypes.OpenAccess, OpenAccess(view.Desired.Cluster.Spec)),
            (ConditionTypes.PeerPortExposed, PeerPort(view)),
            (ConditionTypes.EarlierBackups, EarlierBackupsReport.Create(view)),
            (ConditionTypes.DataRestored, BootstrapReport.WarnOfAutomaticRestore(view)),
            (ConditionTypes.BackupNameShared, SharedNameReport.Create(view)),
            (ConditionTypes.FieldIgnored, IgnoredSource(view)),
        ];
        foreach (var (type, problem) in warnings)
        {
            if (problem is not null || Finding.Read(view.Status.Conditions, type) is not null)
                yield return (type, problem ?? new Finding(false, "Resolved", "the warning no longer applies"));
        }
    }

    private static Finding Placement(ClusterView view)
    {
        if (view.IsParked)
            return new(null, Phases.Hibernated, "the cluster is parked");

        // A cluster that grows or restarts a member has no stable placement.
        if (!view.IsComplete || view.VoterCount != view.Desired.Replicas)
            return Finding.Read(view.Status.Conditions, ConditionTypes.QuorumAtRisk) ?? new(null, "Pending", "waiting for all members");
        if (PlacementRule.FindCrowded(view) is not { } crowded)
        {
            return view.VoterCount < 3
                ? new Finding(null, "TooFewMembers", "a cluster needs three members to tolerate a failure")
                : new Finding(false, "Spread", "no node, and none of several zones, holds a majority");
        }

        var remedy = crowded.IsZone && !PlacementRule.HasSeveralZones(view)
            ? "spec.placement.requireSpread asks for zones, but all eligible nodes are in this one, so add nodes in two other zones"
            : "set spec.placement.rebalance or spec.placement.requireSpread";
        return new Finding(
            true, crowded.IsZone ? "MajorityInOneZone" : "MajorityOnOneNode",
            $"the loss of {crowded} would cost the quorum, because it runs {string.Join(", ", crowded.Slots.Select(slot => slot.Name))}; "
            + $"{remedy}. If a volume ties its member there, as a local one does, run "
            + $"`kubectl raft replace {(crowded.Slots.LastOrDefault(slot => !slot.IsLeader) ?? crowded.Slots[0]).Name}`; see the "
            + "RaftQuorumAtRisk runbook");
    }

    private static Finding? StuckSteps(StepHistory history)
    {
        var stuck = history.Attempts.Where(step => step.IsStuck).OrderBy(tried => tried.Step.Reason, StringComparer.Ordinal).ToList();
        var problems = stuck.Select(tried => $"{tried.Step.Reason}: "
            + PodTrouble.Shorten(tried.Error ?? "no effect; check for a webhook or controller that changes the result"));
        return stuck.Count == 0
            ? null
            : new Finding(true, stuck.Exists(step => step.Error is not null) ? "Rejected" : "NoEffect", string.Join("; ", problems));
    }

    /// <summary>A promoted cluster may keep the source in its manifest. A source that was set later would never be followed.</summary>
    private static Finding? IgnoredSource(ClusterView view)
    {
        if (view is not { Bootstrapped: true, Desired.Cluster.Spec.Bootstrap.Follow: not null } || view.StandbyStatus.IsStandby())
            return null;
        if (view.Leader is null)
            return Finding.Read(view.Status.Conditions, ConditionTypes.FieldIgnored) is { Status: true } earlier ? earlier : null;
        return RoleRecordRule.HasFollowedSource(view) ? null : new(
            true, "NotAStandby",
            "spec.bootstrap.follow has no effect, because only a new cluster with new volumes becomes a standby. "
            + $"{StartActions.FailBack(view.Desired.Names).Description} Otherwise, revert that field.");
    }

    private static Finding? OpenAccess(RaftClusterSpec spec) => ClientModes.IsRelaxed(spec.Tls.ClientMode) && spec.Auth?.Enabled == false
        ? new(true, "NoAuthentication", "every client that can reach the port has full access; set spec.auth.enabled to true, or limit "
            + "the clients with spec.networkPolicy")
        : null;

    /// <summary>A correction counts only once all members run with it.</summary>
    private static Finding? PeerPort(ClusterView view) => view.Secrets.ExposesPeerPort
        ? new(true, "SharedAuthority", "ca.crt in the peer Secret also accepts the certificates of clients, which can thus bypass users "
            + "and roles on the peer port; set peer-cert-allowed-cn in spec.serverOptions.extraFlags, or give the peers their own CA")
        : Finding.Read(view.Status.Conditions, ConditionTypes.PeerPortExposed) is { Status: true } earlier && !view.IsRolledOut ? earlier
        : null;

    private static Finding? Volumes(ClusterView view)
    {
        // A large file system that others have filled is safe while the rest of the quota fits.
        var tight = view.Slots.Select(slot => (slot.Name, Use: slot.Identity?.Status!))
            .Where(member => member.Use is { VolumeBytes.Total: > 0 } use
                && use.VolumeBytes.Free < use.QuotaBytes - use.StoreBytes + VolumeView.OverheadBytes)
            .ToList();
        var full = tight.FindAll(member =>
            member.Use.VolumeBytes.Free
            < (member.Use.VolumeBytes.Total / 100 * (100 - VolumeView.FullPercent)) + (VolumeView.OverheadBytes / 2));
        if (full.Count > 0)
        {
            return new Finding(
                true, "NearlyFull",
                $"the volume of {string.Join(", ", full.Select(member => member.Name))} is nearly full; increase spec.storage.size, or "
                + "delete keys and compact the history");
        }

        return tight.Find(member => member.Use.VolumeBytes.Total < member.Use.QuotaBytes + VolumeView.OverheadBytes).Use is { } small
            ? new Finding(
                true, "QuotaTooLarge",
                $"the quota of {small.QuotaBytes >> 20} MiB does not fit on a volume of {small.VolumeBytes.Total >> 20} MiB; increase "
                + "spec.storage.size, or lower spec.serverOptions.quotaBackendBytes")
            : null;
    }
}
