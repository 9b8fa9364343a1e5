// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
using k8s.Autorest;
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
    private readonly string _request =
        new InPlaceRequest(cluster.Status?.ClusterId ?? "", origin) { Id = $"{Guid.NewGuid():N}"[..8] }.ToString();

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
        catch when (call.Stop.IsCancellationRequested)
        {
            await Console.Error.WriteLineAsync(
                $"The approved restore continues; follow it with `kubectl raft status {_name}`. Until the members are fenced, this "
                + $"cancels it: kubectl annotate raftcluster {_name} -n {cluster.Namespace()} {Labels.RestoreInPlace}-");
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
        if (status.RestoreInPlace is { State: InPlaceStates.Saving or InPlaceStates.Restoring })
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
        var restore = current.Status.RestoreInPlace is { } latest && latest.Request == _request ? latest : null;
        if (restore is null && current.GetAnnotation(Labels.RestoreInPlace) != _request)
            throw new PluginException($"the operator has rejected the request; see the events in `kubectl describe raftcluster {_name}`");
        if (restore?.State == InPlaceStates.Canceled)
            throw new PluginException($"the restore was canceled: {restore.Cause}");
        if (restore?.State == InPlaceStates.Completed || FindApproval(current) is not null)
            return null;

        if (!restore.IsPreparing() || Invocation.Condition(current, ConditionTypes.RestoringInPlace) is not { Status: true } progress)
            return Invocation.Activity(current);
        return progress.Reason == InPlaceReport.AwaitingApproval ? "waiting for the operator" : progress.Message;
    }

    /// <returns>Whether to wait for the result.</returns>
    private async Task<bool> ApproveAsync(InPlaceStatus restore, ClusterAction approval)
    {
        _isApproved = false;
        if (restore.SaveProblem is not null && !call.Get(Discard))
        {
            await Console.Error.WriteLineAsync(Terminal.Clean(approval.Description));
            throw new PluginException(
                $"the current state cannot be saved, so nothing has been changed; remove the cause and try again, or add {Discard.Name}");
        }

        await call.ConfirmAsync(approval.Description);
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
        try
        {
            await call.Api.CleanUpAsync<RaftCluster>(_name, operations);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.UnprocessableEntity)
        {
            // The operator has removed the request, or another one has replaced it.
        }
    }

    private void Report(RaftCluster current)
    {
        var restore = current.Status.RestoreInPlace!;
        var state = restore.StateAt is { } time ? $"the state of {TimeText.Format(time)}" : $"revision {restore.Revision}";
        var others = current.Spec.Replicas > 1 ? " Its other members are joining." : "";
        call.Say($"{_name} accepts writes again, with {state}.{others}");
        call.Say("Restart applications that hold locks or leases.");
        call.Say(restore.Saved is { } saved
            ? $"To undo this, run: {UserCommands.RestoreInPlace(ClusterNames.Of(current), saved)}"
            : "Later writes are lost. Check the users and roles, which are those of that state.");
    }
}
