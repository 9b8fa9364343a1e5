// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Derives the status from the current observation. The write-once fields are copied unchanged from the previous status.</summary>
internal static class StatusReport
{
    public static RaftClusterStatus Create(ClusterView view, Rule rule, Step step)
    {
        var findings = ConditionReport.Create(view, rule, step);
        var conditions = findings.ConvertAll(each =>
            each.Finding.ToCondition(each.Type, view.Status.Conditions, view.Desired.Cluster.Metadata.Generation, view.Now.UtcDateTime));
        conditions.AddRange(ReadinessReport.Create(view, rule, step, conditions)
            .ToConditions(view.Status.Conditions, view.Desired.Cluster.Metadata.Generation, view.Now.UtcDateTime));
        var backups = BackupSummary.Create(view.Observation.Backups, view.Status.ClusterId);
        conditions.AddRange((view.IsParked ? null : backups)?.CreateConditions(view.Desired.Cluster, view.Now.UtcDateTime) ?? []);

        // Later steps follow the recorded progress, so it must not advance with a default in place of an unreadable value.
        var isReadable = view.Desired.Cluster.Unreadable is null;
        var upgrade = isReadable ? UpgradeRule.Advance(view) : view.Status.Upgrade;
        var phase = PhaseReport.Create(view, rule, conditions);
        return new RaftClusterStatus
        {
            Phase = phase,
            Summary = PhaseReport.Summarize(phase, conditions),
            FaultTolerance = view.HasQuorum ? view.Slots.Count(slot => slot.Votes) - Quorum.Size(view.VoterCount) : null,
            ObservedGeneration = view.Desired.Cluster.Metadata.Generation,
            ClusterId = view.Status.ClusterId,
            FormerClusterIds = view.Status.FormerClusterIds,
            FirstMemberId = view.Status.FirstMemberId,
            Bootstrapped = view.Status.Bootstrapped,
            Mirroring = view.Status.Mirroring,
            Recovery = view.Status.Recovery,
            RestoreInPlace = view.Status.RestoreInPlace,
            FencedVolumes = view.Status.FencedVolumes,
            Bootstrap = isReadable ? BootstrapReport.CreateStatus(view) : view.Status.Bootstrap,
            Standby = StandbyReport.CreateStatus(view),
            Leader = view.Leader?.Name,
            Members = Members(view),
            Replicas = view.Slots.Count(slot => slot.Pod is not null),
            ReadyReplicas = view.HealthyVoters,
            // Check for problems first, because the pod template cannot be built from an invalid spec.
            UpdatedReplicas = view.Slots.Count(slot => slot.Pod is not null && view.Desired.Problems.Count == 0
                && (view.Upgrade.IsUnverified ? slot.Pod.TemplateHash == view.DesiredHash : !view.IsOutdated(slot))),
            Selector = Labels.SelectorText(view.Desired.Names),
            QuorumMissingSince = ConditionReport.QuorumMissingSince(view)?.UtcDateTime,
            CurrentVersion = CurrentVersion(view),
            CurrentImage = view.IsRolledOut && upgrade is null or { State: UpgradeStates.Completed }
                ? view.Upgrade.Image
                : view.Upgrade.CurrentImage,
            ClusterVersion = view.Upgrade.ClusterVersion,
            Upgrade = upgrade,
            HeldTemplate = isReadable && view.Desired.Problems.Count == 0 ? view.Release.Record : view.Status.HeldTemplate,
            Secrets = isReadable ? view.Secrets.Record : view.Status.Secrets,
            Withdrawal = view.Growth.Withdrawal,
            RebalancedAt = PlacementRule.FindRoundStart(view, restartsMember: rule.MovesMembers),
            QuotaCompactedAt = StoreSizeReport.FindLastCompaction(view),
            Backup = backups is null ? null : backups.Status with { Former = BackupSummary.FindFormerRanges(view) },
            Actions = ListActions(view, findings) is [_, ..] actions ? actions : null,
            Conditions = conditions,
        };
    }

    /// <summary>A blocked repair explains the other problems, so its actions come first.</summary>
    private static List<ClusterAction> ListActions(ClusterView view, List<(string Type, Finding Finding)> findings)
    {
        var offers = findings.OrderBy(each => each.Type != ConditionTypes.RepairBlocked).Select(each => each.Finding);
        var actions =
            from finding in offers.Prepend(StartReport.Explain(view)).OfType<Finding>()
            from action in finding.Actions
            select action with { Reason = finding.Reason };
        return [.. actions.DistinctBy(action => (action.Kind, action.Member))];
    }

    private static List<MemberStatus> Members(ClusterView view)
    {
        // If the member list is unavailable, carry over the members from the previous status so that their pods are not deleted.
        var previous = view.MembersKnown ? [] : (view.Status.Members ?? []).ToDictionary(member => member.Name);
        return
        [
            .. view.Slots
                .Where(slot => slot.Pod is not null || slot.Member is not null || previous.ContainsKey(slot.Name))
                .Select(slot => new MemberStatus
                {
                    Name = slot.Name,
                    Ordinal = slot.Ordinal,
                    Id = slot.Member?.Id.ToString() ?? previous.GetValueOrDefault(slot.Name)?.Id,
                    Role = Role(view, slot),
                    Learner = slot.Member is { IsLearner: true } ? true : previous.GetValueOrDefault(slot.Name)?.Learner,
                    Health = Health(slot),
                    Ailment = slot.Ailment?.Name,
                    LaggingSince = LaggingSince(view, slot),
                    CatchUp = CatchUp.Find(view, slot),
                    Version = slot.Probe switch
                    {
                        MemberProbe.Uninitialized { SoftwareVersion: { Length: > 0 } version } => version,
                        MemberProbe.Initialized { SoftwareVersion: { Length: > 0 } version } => version,
                        _ => null,
                    },
                    Image = slot.Pod?.Image,
                    AppliedIndex = (long?)slot.Identity?.Status?.AppliedIndex,
                    PodUid = slot.Pod?.Uid,
                    VolumeUid = slot.Volume?.Uid,
                    // A recovery proposal names the node on which a lost member last ran.
                    Node = slot.Identity is null && previous.GetValueOrDefault(slot.Name) is { Id: not null, Node: { } node }
                        ? node
                        : slot.Pod?.Node ?? FindNodeOfVolume(view, slot),
                    Failure = FailureHistory.Find(view, slot.Pod),
                }),
        ];
    }

    /// <summary>A pod with a local volume can only return to its former node.</summary>
    private static string? FindNodeOfVolume(ClusterView view, MemberSlot slot) => slot.Volume is { IsLocal: true } volume
        ? view.Status.Members?.FirstOrDefault(member => member.VolumeUid == volume.Uid)?.Node
        : null;

    private static DateTime? LaggingSince(ClusterView view, MemberSlot slot)
    {
        if (slot.CaughtUp || (view.MembersKnown && slot.Member is null))
            return null;
        return view.Status.Members?.FirstOrDefault(member => member.Name == slot.Name)?.LaggingSince
            ?? (view.MembersKnown ? view.Now.UtcDateTime : null);
    }

    private static string Role(ClusterView view, MemberSlot slot) => slot switch
    {
        { Member: null } => view.MembersKnown || slot.AwaitsIdentity ? "None" : "Unknown",
        { Member.IsLearner: true } => "Learner",
        { IsLeader: true } => "Leader",
        _ => "Follower",
    };

    private static string Health(MemberSlot slot) => slot switch
    {
        { AwaitsIdentity: true } => "Waiting",
        { Healthy: true, CaughtUp: true } => "Healthy",
        { Serving: true, CaughtUp: false, Ailment: null } => "Lagging",
        { Identity: not null } => "Unhealthy",
        _ => "Unknown",
    };

    /// <summary>Returns the image tag of the pods. During a rolling update, returns the previous tag.</summary>
    private static string? CurrentVersion(ClusterView view)
    {
        var tags = view.Slots.Select(slot => ImageName.VersionOf(slot.Pod?.Image)).OfType<string>().Distinct().ToList();
        return tags.Count switch
        {
            0 => view.IsParked || view.IsWaking ? view.Status.CurrentVersion : null,
            1 => tags[0],
            _ => tags.FirstOrDefault(tag => tag == view.Status.CurrentVersion)
                ?? tags.FirstOrDefault(tag => tag != view.Desired.Cluster.Spec.Version),
        };
    }
}
