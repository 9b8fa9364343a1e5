// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.InPlace;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Explains a restore in place in the <see cref="ConditionTypes.RestoringInPlace"/> condition.</summary>
internal static class InPlaceReport
{
    public const string AwaitingApproval = "AwaitingApproval";

    /// <summary>Returns null if no restore in place has been requested.</summary>
    public static Finding? Create(ClusterView view) => view.Status.RestoreInPlace switch
    {
        null => null,
        { State: InPlaceStates.Proposed } restore when !InPlaceRule.IsApproved(view, restore) => Propose(view, restore),
        { State: InPlaceStates.Proposed } restore => new(true, "Approved", InPlaceRule.DescribeWait(view, restore)),
        var restore when restore.IsPreparing() => new(true, restore.State, InPlaceRule.DescribeWait(view, restore)),
        { State: InPlaceStates.Restoring } restore => new(true, restore.State, $"the members are being replaced.{OfferUndo(view)}"),
        { State: InPlaceStates.Completed } restore =>
            new(false, restore.State, $"the cluster was restored to {DescribeTarget(restore)}.{OfferUndo(view)}"),
        var restore => new(false, restore.State, $"the restore was canceled: {restore.Cause}"),
    };

    /// <summary>Returns why the cluster accepts no writes, or null. Pods or a Job that do not start get their usual reports.</summary>
    public static Finding? ExplainOutage(ClusterView view) =>
        view.Pause is not null || (view.IsReplacingInPlace && view.Ongoing.HasFlag(Operations.RestoreInPlace))
            ? new(false, ConditionTypes.RestoringInPlace, "the cluster is being restored in place")
            : null;

    private static Finding Propose(ClusterView view, InPlaceStatus restore)
    {
        var approval = new ClusterAction
        {
            Kind = ActionKinds.ApproveRestore,
            CanLoseWrites = restore.SaveProblem is not null,
            Description = string.Join(' ', DescribeEffects(view, restore)),
            Command = UserCommands.Approve(view.Desired.Names, Labels.ApproveRestore, restore.Proposal!),
        };
        var cancellation = new ClusterAction
        {
            Kind = ActionKinds.CancelRestore,
            Description = "To leave the cluster as it is, or to try again, withdraw the request",
            Command = UserCommands.Withdraw(view.Desired.Names, Labels.RestoreInPlace),
        };
        return new(true, AwaitingApproval, approval.Description + Approval.Describe(approval)) { Actions = [approval, cancellation] };
    }

    private static IEnumerable<string> DescribeEffects(ClusterView view, InPlaceStatus restore)
    {
        yield return $"{view.Desired.Names.Cluster} returns to {DescribeTarget(restore)}.";
        if (restore.Keys is { } keys)
        {
            var writes = restore.Writes is { } count ? $"{Count(count, "write")} so far, and" : "the writes of the running history, and";
            yield return $"That takes back {writes} changes {Count(keys, "key")}.";
        }

        yield return restore.SaveProblem is { } problem
            ? $"The current state cannot be saved: {problem.TrimEnd('.')}. So this cannot be undone: writes that are not in the store "
                + "remain only on the released volumes. Users, roles, passwords, quotas and the setting of authentication return to those "
                + "of the target, including access that has been taken away since. Switch off each node of a member that is not Ready."
            : "The current state is saved first, so this can be undone. Users, roles, passwords and quotas stay as they are now.";
        yield return "Writes pause until the new members serve. Watches are canceled. Restart applications that hold locks or leases.";

        var standbys = view.Observation.InPlace.Standbys;
        yield return standbys.Count > 0
            ? $"These standbys stall, as do any elsewhere, and must be created again: {string.Join(", ", standbys)}."
            : "No standby in this Kubernetes cluster is known to follow it; one elsewhere would stall.";
    }

    private static string Count(long number, string noun) => number == 1 ? $"1 {noun}" : $"{number} {noun}s";

    private static string DescribeTarget(InPlaceStatus restore) =>
        restore.StateAt is { } time ? $"its state of {time:u} (revision {restore.Revision})" : $"revision {restore.Revision}";

    private static string OfferUndo(ClusterView view) => view.Status.RestoreInPlace!.Saved is { } saved
        ? $" To undo this, run: {UserCommands.RestoreInPlace(view.Desired.Names, saved)}"
        : " Later writes are lost.";
}
