// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Recovery;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Reports a standby in <c>status.standby</c> and in the condition Following.</summary>
internal static class StandbyReport
{
    /// <summary>The reason while a user must stop etcd, and confirm that.</summary>
    public const string AwaitingStop = "AwaitingStop";

    /// <summary>The reason while the agent cannot rule out that the stopped etcd has accepted writes.</summary>
    public const string Unwatched = "Unwatched";

    /// <summary>The reason while a promotion waits although a user has confirmed the stop of etcd.</summary>
    public const string PromotionBlocked = "PromotionBlocked";

    public const string PendingRelease =
        "the release of the source is pending, so it may still be frozen; the agent releases it once both are running";

    public const string HistoryWarning = "it continues after waking only if the source has not compacted the revisions that it lacks";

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
        _ when view.IsParked && view.Status.Standby.IsStandby() => new(
            null, Phases.Hibernated, $"the standby is parked, and does not follow; {HistoryWarning}"),
        null => view.StandbyStatus is null ? null : KeepWithoutLeader(view),
        { Status.Phase: StandbyPhases.Promoted } => new(false, StandbyPhases.Promoted, "the cluster has been promoted, which is final"),
        { Status.Phase: StandbyPhases.Frozen } frozen => ExplainFreeze(view, frozen),
        { HasAgent: true } standby when standby.Status.IsPromoting() => ExplainPromotion(view, standby),
        { Status: { Phase: StandbyPhases.Following, SourceResponds: true } status } => new(true, StandbyPhases.Following, Describe(status)),
        var standby => ExplainStop(view, standby),
    };

    /// <summary>Returns the agent's warning about its certificate for the source, or null. Other problems hide that warning.</summary>
    public static Finding? WarnOfExpiry(ClusterView view) => view.Standby switch
    {
        { Problem: { } warning } when warning.StartsWith(FollowTask.ExpiryWarning, StringComparison.Ordinal) =>
            new(true, "SourceCertificate", warning),
        null or { Problem: not null } when view.StandbyStatus.IsStandby()
            && Finding.Read(view.Status.Conditions, ConditionTypes.CertificateExpiring) is { Status: true } earlier => earlier,
        _ => null,
    };

    /// <summary>Whether the condition calls for a user.</summary>
    public static bool IsProblem(ClusterCondition condition) =>
        condition is { Type: ConditionTypes.Following, Status: "False", Reason: not (StandbyPhases.Promoted or StandbyPhases.Frozen) };

    /// <summary>The approval of a forced promotion names the revision, so that is current whenever one is possible.</summary>
    private static FollowStatus WithoutProgress(FollowStatus status) =>
        status with { Revision = status.SourceResponds ? 0 : status.Revision, SourceRevision = 0, LagSeconds = 0, UpdatedAt = null };

    private static string Describe(FollowStatus status) => "the cluster follows its source, and rejects writes"
        + (status.OldPasswords ? "; users have changed in the source, so passwords may differ" : "")
        + DescribeAbandonment(status);

    private static string DescribeAbandonment(FollowStatus status) =>
        (status.AbandonedBecause is { } reason ? $"; the last promotion was abandoned: {reason}" : "")
        + (status.IsReleasePending() ? $"; {PendingRelease}" : "");

    /// <summary>The last state remains, but only a leader could act on an approval.</summary>
    private static Finding? KeepWithoutLeader(ClusterView view)
    {
        if (Finding.Read(view.Status.Conditions, ConditionTypes.Following) is not { } last)
            return null;
        return last with
        {
            Message = Approval.Omit(last.Message, view.Status),
            Actions = last.Reason == StandbyPhases.Frozen ? [StartActions.FailBack(view.Desired.Names)] : [],
        };
    }

    private static Finding ExplainFreeze(ClusterView view, StandbyView frozen)
    {
        var failback = StartActions.FailBack(view.Desired.Names);
        var release = new ClusterAction
        {
            Kind = ActionKinds.ReleaseSource,
            CanLoseWrites = true,
            Description = "Only if the standby is lost, release this cluster by force, which raises the revision. If the standby has been "
                + "promoted, its writes are then lost, and it must stay off.",
            Command = Command(view, PromotionAction.Force, frozen.Status.Revision),
        };
        var state = $"The cluster is frozen for the promotion of its standby. {failback.Description}";
        return Offer(false, StandbyPhases.Frozen, state, release) with { Actions = [failback, release] };
    }

    private static Finding ExplainPromotion(ClusterView view, StandbyView standby)
    {
        var (status, cancel) = (standby.Status, $"`kubectl raft promote {view.Desired.Names.Cluster} --cancel`");
        var problem = standby.Problem is null ? "" : $" The agent reports: {standby.Problem}.";
        return standby switch
        {
            { IsUnwatched: true } => ExplainUnwatched(view, standby),
            { Status: { Phase: StandbyPhases.Drained, SourceIsEtcd: true } } => AwaitStop(view, status, problem),
            { Status: { Phase: StandbyPhases.Confirmed, SourceIsEtcd: true }, Problem: not null } => new(
                false, PromotionBlocked,
                $"etcd is frozen, and the standby does not serve yet.{problem} The promotion completes by itself once all members of etcd "
                + $"have stopped. To return to etcd, run {cancel}."),
            _ => new(true, "Promoting", $"{DescribePhase(status)}.{problem} To abandon it, run {cancel}."),
        };
    }

    private static Finding ExplainUnwatched(ClusterView view, StandbyView standby)
    {
        var state = $"The standby does not serve: {standby.Problem}. Start etcd again, which stays frozen, wait until this message "
            + "disappears, and stop it again. Or promote by force,";
        return standby.Status.SourceResponds
            ? new(false, Unwatched, $"{state} once etcd has been silent for 10 s.")
            : Offer(false, Unwatched, $"{state} with `--force`.", Force(view, standby));
    }

    private static Finding AwaitStop(ClusterView view, FollowStatus status, string problem)
    {
        var state = status.SourceResponds
            ? "etcd is frozen, and the standby has all its writes."
            : "etcd was frozen, and no longer responds.";
        var confirmation = new ClusterAction
        {
            Kind = ActionKinds.ConfirmPromotion,
            Description = status.SourceResponds ? "Stop all members of etcd." : "Make sure that all its members have stopped.",
            Command = Command(view, PromotionAction.Confirm, status.Attempt),
        };
        return Offer(true, AwaitingStop, state + problem, confirmation);
    }

    private static string DescribePhase(FollowStatus status) =>
        $"The promotion is in the phase {status.Phase}. The standby does not serve yet, and "
        + (status.SourceMayBeFrozen ? "the source may be frozen" : "has not frozen the source");

    private static Finding ExplainStop(ClusterView view, StandbyView standby)
    {
        var (reason, cause) = standby switch
        {
            { Status.Phase: StandbyPhases.Stalled } => (StandbyPhases.Stalled, standby.Problem),
            { HasAgent: true } => ("SourceUnreachable", $"{standby.Problem ?? "the source does not respond"}{NameSource(view)}"),
            _ when StandbyRule.FindAgentProblem(view) is { } problem => (problem.Reason, problem.Message),
            _ => ("AgentNotRunning", $"no agent reports; see `kubectl logs deployment/{view.Desired.Names.FollowDeployment}`"),
        };
        var status = standby.Status;
        var state = status.IsPromoting()
            ? $"{DescribePhase(status)}. The agent is missing: {cause}.{(status.SourceIsEtcd ? " Keep etcd running meanwhile." : "")}"
            : $"The standby keeps its data, but does not follow: {cause}{DescribeAbandonment(status)}.";
        return status.SourceResponds
            ? new(false, reason, $"{state} A forced promotion is refused: {StandbyRule.ForceRefusal}")
            : Offer(false, reason, state, Force(view, standby));
    }

    private static string NameSource(ClusterView view) =>
        view.Desired.Cluster.Spec.Bootstrap?.Follow is { } follow ? $" (source: {string.Join(", ", follow.Endpoints)})" : "";

    private static ClusterAction Force(ClusterView view, StandbyView standby)
    {
        var loss = string.Create(
            CultureInfo.InvariantCulture,
            $"A forced promotion at revision {standby.Status.Revision} may lose the source's writes since {standby.CurrentAt:u}.");
        loss += standby.HasAgent ? "" : " Without an agent, nothing has checked that the source is off.";
        return new()
        {
            Kind = ActionKinds.ForcePromotion,
            CanLoseWrites = true,
            Description = $"{loss} It raises the revision, and the source must stay off.",
            Command = Command(view, PromotionAction.Force, standby.Status.Revision),
        };
    }

    private static Finding Offer(bool status, string reason, string state, ClusterAction action) =>
        new(status, reason, $"{state} {action.Description}{Approval.Describe(action)}") { Actions = [action] };

    private static string Command(ClusterView view, PromotionAction action, long number) =>
        UserCommands.Request(view.Desired.Names, Labels.Promote, $"{new PromotionRequest(action, view.ClusterId!.Value, number)}");
}
