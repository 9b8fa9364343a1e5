// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Recovery;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Reports a standby in <c>status.standby</c> and in the condition Following.</summary>
internal static class StandbyReport
{
    /// <summary>Precedes the command in a message. The plugin shows only the text before it.</summary>
    public const string Approval = " To approve, run: ";

    /// <summary>Each status update triggers a reconciliation, so reporting every new revision would cause a busy loop.</summary>
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(10);

    public static FollowStatus? CreateStatus(ClusterView view)
    {
        if (view.Standby?.Status is not { } current)
            return view.StandbyStatus;

        var previous = view.Status.Standby;
        return previous is not null && WithoutProgress(previous) == WithoutProgress(current)
            && (!current.IsStandby() || view.Now.UtcDateTime - previous.UpdatedAt < ProgressInterval)
                ? previous
                : current with { UpdatedAt = view.Now.UtcDateTime };
    }

    /// <summary>Returns null if the condition does not apply to the cluster.</summary>
    public static Finding? CreateCondition(ClusterView view) => view.Standby switch
    {
        null => view.StandbyStatus is null ? null : Finding.Read(view.Status.Conditions, ConditionTypes.Following),
        { Status.Phase: StandbyPhases.Promoted } => new(false, StandbyPhases.Promoted, "the cluster has been promoted, which is final"),
        { Status.Phase: StandbyPhases.Frozen } frozen => new(
            false, StandbyPhases.Frozen,
            "The cluster is frozen for the promotion of its standby. Releasing it by force raises the revision. If the standby has been "
            + $"promoted, its writes are lost, and it must stay off.{Command(view, PromotionAction.Force, frozen.Status.Revision)}"),
        { Status: { Phase: StandbyPhases.Drained, SourceIsEtcd: true } status } => new(
            true, "AwaitingStop",
            "etcd is frozen, and the standby has all its writes. Stop all members of etcd."
            + Command(view, PromotionAction.Confirm, status.Attempt)),
        { HasAgent: true } standby when standby.Status.IsPromoting() =>
            new(true, "Promoting", $"the promotion is in the phase {standby.Status.Phase}"),
        { Status.SourceResponds: true } standby => new(true, StandbyPhases.Following, Describe(standby.Status)),
        var standby => ExplainStop(view, standby),
    };

    /// <summary>Whether the condition calls for a user.</summary>
    public static bool IsProblem(ClusterCondition condition) =>
        condition is { Type: ConditionTypes.Following, Status: "False", Reason: not (StandbyPhases.Promoted or StandbyPhases.Frozen) };

    /// <summary>The approval of a forced promotion names the revision, so that is current whenever one is possible.</summary>
    private static FollowStatus WithoutProgress(FollowStatus status) =>
        status with { Revision = status.SourceResponds ? 0 : status.Revision, SourceRevision = 0, LagSeconds = 0, UpdatedAt = null };

    private static string Describe(FollowStatus status) => "the cluster follows its source, and rejects writes"
        + (status.OldPasswords ? "; users have changed in the source, so passwords may differ" : "")
        + (status.AbandonedBecause is { } reason ? $"; the last promotion was abandoned: {reason}" : "");

    private static Finding ExplainStop(ClusterView view, StandbyView standby)
    {
        var (reason, cause) = standby switch
        {
            { Status.Phase: StandbyPhases.Stalled } => (StandbyPhases.Stalled, standby.Problem),
            { HasAgent: true } => ("SourceUnreachable", standby.Problem ?? "the source does not respond"),
            _ when StandbyRule.FindAgentProblem(view) is { } problem => (problem.Reason, problem.Message),
            _ => ("AgentNotRunning", $"no agent reports; see `kubectl logs deployment/{view.Desired.Names.FollowDeployment}`"),
        };
        var loss = string.Create(
            CultureInfo.InvariantCulture,
            $"A forced promotion at revision {standby.Status.Revision} may lose the source's writes since {standby.CurrentAt:u}.");
        loss += standby.HasAgent ? "" : " Without an agent, nothing has checked that the source is off.";
        return new(
            false, reason,
            $"The standby keeps its data, but does not follow: {cause}. {loss} It raises the revision, and the source must stay off."
            + Command(view, PromotionAction.Force, standby.Status.Revision));
    }

    private static string Command(ClusterView view, PromotionAction action, long number) =>
        $"{Approval}kubectl annotate -n {view.Desired.Names.Namespace} raftcluster {view.Desired.Names.Cluster} "
        + $"{Labels.Promote}={new PromotionRequest(action, view.ClusterId!.Value, number)}";
}
