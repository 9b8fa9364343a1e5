// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Text.Json.Nodes;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

/// <summary>Requests a restore in place, shows the operator's preview, and approves it. The operator does all the work.</summary>
internal sealed class InPlaceRestore(Invocation call, RaftCluster cluster, BackupBootstrapSpec origin)
{
    public static readonly Option<bool> Discard = new("--discard-current-state")
    {
        Description = "With --in-place, continue even if the current state cannot be saved.",
    };

    private readonly string _name = cluster.Name();
    private readonly string _request = new InPlaceRequest(cluster.Status?.ClusterId ?? "", origin).ToString();

    /// <summary>Whether the operator continues by itself, so that an interruption must not withdraw the request.</summary>
    private bool _isApproved;

    public async Task RunAsync()
    {
        CheckCluster();
        await call.AnnotateAsync<RaftCluster>(_name, Labels.RestoreInPlace, _request);
        if (call.Get(Flags.DryRun))
            return;

        try
        {
            var current = await call.WaitAsync<RaftCluster>(_name, DescribeProgress, "so the request has been withdrawn");

            // If saving fails, the operator resumes the writes, and proposes to continue without it.
            while (FindApproval(current) is { } approval)
            {
                if (!await ApproveAsync(current.Status.RestoreInPlace!, approval))
                    return;
                current = await call.WaitAsync<RaftCluster>(_name, DescribeProgress);
            }

            Report(current);
        }
        catch when (!_isApproved)
        {
            await WithdrawAsync();
            throw;
        }
    }

    private void CheckCluster()
    {
        var status = cluster.Status ?? new();
        Invocation.Activity(cluster);
        if (InPlaceRequest.FindRefusal(status, status.Standby) is { } refusal)
            throw new PluginException($"{_name} cannot be restored in place: {refusal}");

        // A request without an approval gives way, because an interrupted command can leave one behind.
        if (status.RestoreInPlace is { State: InPlaceStates.Saving or InPlaceStates.Restoring } other && other.Request != _request)
            throw new PluginException($"another restore in place is running; follow it with `kubectl raft status {_name}`");
    }

    /// <summary>Returns the open proposal once the status describes it.</summary>
    private ClusterAction? FindApproval(RaftCluster current) =>
        current.Status.RestoreInPlace is { State: InPlaceStates.Proposed, Proposal: { } proposal } restore && restore.Request == _request
        && current.GetAnnotation(Labels.ApproveRestore) != proposal
        && current.Status.FindAction(ActionKinds.ApproveRestore) is { } action
        && action.Command?.EndsWith(proposal, StringComparison.Ordinal) == true
            ? action
            : null;

    /// <summary>Returns null once a user must decide, or the restore has ended.</summary>
    private string? DescribeProgress(RaftCluster current)
    {
        // The status may still be that of an earlier restore.
        var restore = current.Status.RestoreInPlace is { } latest && latest.Request == _request
            && (latest.IsOpen() || latest != cluster.Status.RestoreInPlace)
                ? latest
                : null;
        if (restore is null && current.GetAnnotation(Labels.RestoreInPlace) != _request)
            throw new PluginException($"the operator has rejected the request; see the events in `kubectl describe raftcluster {_name}`");
        if (restore?.State == InPlaceStates.Canceled)
            throw new PluginException($"the restore was canceled: {restore.Cause}");
        if (restore?.State == InPlaceStates.Completed || FindApproval(current) is not null)
            return null;

        return restore.IsPreparing() && Invocation.Condition(current, ConditionTypes.RestoringInPlace) is { Status: true } progress
            && progress.Reason != InPlaceReport.AwaitingApproval
                ? progress.Message
                : Invocation.Activity(current);
    }

    /// <returns>Whether to wait for the result.</returns>
    private async Task<bool> ApproveAsync(InPlaceStatus restore, ClusterAction approval)
    {
        _isApproved = false;
        if (restore.SaveProblem is not null && !call.Get(Discard))
        {
            throw new PluginException(
                $"{approval.Description} Nothing has been changed. Remove the cause and try again, or accept this with {Discard.Name}");
        }

        call.Confirm(approval.Description);
        var waits = await call.AnnotateAsync<RaftCluster>(_name, Labels.ApproveRestore, restore.Proposal!);
        _isApproved = true;
        return waits;
    }

    private async Task WithdrawAsync()
    {
        // The test leaves another user's request alone.
        var path = $"/metadata/annotations/{Labels.RestoreInPlace.Replace("/", "~1", StringComparison.Ordinal)}";
        JsonArray operations =
        [
            new JsonObject { ["op"] = "test", ["path"] = path, ["value"] = _request },
            new JsonObject { ["op"] = "remove", ["path"] = path },
        ];
        await call.Api.CleanUpAsync<RaftCluster>(_name, operations).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Report(RaftCluster current)
    {
        var restore = current.Status.RestoreInPlace!;
        var state = restore.StateAt is { } time ? $"the state of {TimeText.Format(time)}" : $"revision {restore.Revision}";
        call.Say($"{_name} accepts writes again, with {state}. Its other members are joining.");
        call.Say("Restart applications that hold locks or leases.");
        call.Say(restore.Saved is { } saved
            ? $"To undo this, run: {UserCommands.RestoreInPlace(ClusterNames.Of(current), saved)}"
            : "Later writes are lost. Check the users and roles, which are those of that state.");
    }
}
