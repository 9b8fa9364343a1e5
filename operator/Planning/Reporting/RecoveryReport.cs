// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Operator.Api;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Recovery;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Explains a proposal, or why there is none, in the <see cref="ConditionTypes.RecoveryProposed"/> condition.</summary>
internal static class RecoveryReport
{
    /// <summary>Returns null if the condition does not apply to the cluster.</summary>
    public static Finding? Create(ClusterView view, bool quorumLost) => view.Status.Recovery switch
    {
        { State: RecoveryStates.Proposed or RecoveryStates.Reforming } recovery
            when StartRule.FindRecoveryObstacle(view, recovery) is { } obstacle =>
            new(false, obstacle.Reason, obstacle.Message) { Actions = obstacle.Actions },
        { State: RecoveryStates.Proposed } recovery => Propose(view, recovery),
        { State: RecoveryStates.Approved or RecoveryStates.Fencing or RecoveryStates.Reforming } recovery =>
            new(false, "Approved", $"recovery {recovery.Proposal} is in progress"),
        _ when !view.MembersKnown && quorumLost => ExplainAbsence(view),
        null => null,
        _ => new(false, "NotNeeded", "the cluster does not need a recovery"),
    };

    private static Finding ExplainAbsence(ClusterView view)
    {
        var assessment = new QuorumAssessment(view);
        var missing = string.Join(", ", assessment.Unreachable.Select(member => member.Name));
        if (!assessment.IsPermanent)
        {
            return new(false, "QuorumCanReturn", missing.Length > 0
                ? $"these members may still have their data and must return: {missing}"
                : "enough members have their data; check the network between them");
        }

        if (assessment.FindOldSurvivor() is { } problem)
            return new(false, UpgradeReport.ClusterVersionTooOld, problem);
        if (!QuorumAssessment.IsDue(view.Desired.Cluster, view.Now) || assessment.Propose() is not null)
            return new(false, "Pending", $"waiting for spec.recovery.proposeAfterSeconds; lost members: {ListLost(assessment)}");
        if (missing.Length > 0)
            return new(false, "SurvivorsUnreachable", $"quorum is permanently lost; a recovery requires one of these members: {missing}");

        var restore = new ClusterAction
        {
            Kind = ActionKinds.RestoreBackup,
            CanLoseWrites = true,
            Description = "to restore directly from a store, create a RaftCluster with spec.bootstrap; writes after that backup are lost",
        };
        var message = $"no voter has usable data, and the cluster has no intact RaftBackup; {restore.Description}";
        return new(false, "NoBackup", message) { Actions = [restore] };
    }

    private static Finding Propose(ClusterView view, RecoveryStatus recovery)
    {
        var assessment = new QuorumAssessment(view);
        var approval = new ClusterAction
        {
            Kind = ActionKinds.ApproveRecovery,
            Member = recovery.Survivor?.Name,
            CanLoseWrites = true,
            Description = string.Join(' ', DescribeRisks(view, recovery, assessment)),
            Command = UserCommands.Request(view.Desired.Names, Labels.ApproveRecovery, recovery.Proposal ?? ""),
        };
        var message = $"Quorum cannot be restored without a recovery. Lost members: {ListLost(assessment)}. {approval.Description}";
        return new(true, "AwaitingApproval", message + Approval.Describe(approval)) { Actions = [approval] };
    }

    private static IEnumerable<string> DescribeRisks(ClusterView view, RecoveryStatus recovery, QuorumAssessment assessment)
    {
        yield return recovery.Survivor is { } survivor ? DescribeLoss(view, survivor) : DescribeLoss(recovery.Backup!);

        var unreachable = assessment.Unreachable.Where(member => member.Name != recovery.Survivor?.Name).ToList();
        if (unreachable.Count > 0)
            yield return $"Unreachable members that may have newer data: {string.Join(", ", unreachable.Select(member => member.Name))}.";

        var nodes = assessment.Lost.Concat(unreachable).Select(member => FindUncertainNode(view, member)).OfType<string>().Distinct();
        if (string.Join(", ", nodes) is { Length: > 0 } list)
            yield return $"Former members could still be running on these nodes; switch off those that are not Ready: {list}.";
    }

    private static string DescribeLoss(ClusterView view, RecoverySurvivor survivor)
    {
        var since = view.Status.Members?.FirstOrDefault(member => member.Name == survivor.Name)?.LaggingSince
            ?? view.Status.QuorumMissingSince;
        var loss = $"The cluster can continue from {survivor.Name}, which was up to date until about "
            + $"{since?.ToString("u", CultureInfo.InvariantCulture)}. Writes after its log index {survivor.LastLogIndex} will be lost.";

        var (backups, schedules) = view.Observation.Backups;
        var stored = backups.Select(backup => (backup.Status?.Position?.ClusterId, Index: backup.Status?.Position?.LogIndex))
            .Concat(schedules.Select(schedule => (schedule.Status?.ClusterId, schedule.Status?.Archive?.Index)))
            .Where(position => position.ClusterId == survivor.ClusterId)
            .Max(position => position.Index);
        return stored > survivor.LastLogIndex
            ? $"{loss} Warning: the backup store has newer data, up to index {stored}. To keep it, restore a new RaftCluster instead."
            : loss;
    }

    private static string DescribeLoss(RecoveryBackup backup) => backup.TargetIndex is { } target
        ? $"The previous restore found unusable data. The next attempt restores backup {backup.Name} up to index {target}. "
            + "Later writes will be lost."
        : $"The cluster can be restored from backup {backup.Name} and the log archived after it. Later writes will be lost.";

    /// <summary>Returns the node on which a member may still be running, unless another pod on that node responds.</summary>
    private static string? FindUncertainNode(ClusterView view, AssessedMember member)
    {
        var node = view.Status.Members?.FirstOrDefault(recorded => recorded.Name == member.Name)?.Node;
        return view.Slots.Any(slot => slot.Pod?.Node == node && (slot.AwaitsIdentity || slot.Identity is not null)) ? null : node;
    }

    private static string ListLost(QuorumAssessment assessment) =>
        string.Join(", ", assessment.Lost.Select(member => $"{member.Name} ({member.Loss})"));
}
