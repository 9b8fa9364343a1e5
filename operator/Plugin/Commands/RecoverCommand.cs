// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

internal static class RecoverCommand
{
    /// <summary>How long the operator may take to notice an outage or to examine the volumes.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(45);

    public static Command Create() =>
        new Command("recover", "Continue after a majority is lost for good. Can lose writes.") { Flags.Cluster, Flags.Yes }
            .Changing(RunAsync);

    private static async Task RunAsync(Invocation call)
    {
        var cluster = await call.GetClusterAsync();
        var name = cluster.Name();
        Invocation.Activity(cluster);
        if (FindProposal(cluster) is null)
        {
            if (cluster.Status.QuorumMissingSince is not { } since)
            {
                var remedy = FindEmergency(cluster) ?? $"see `kubectl raft status {name}`";
                throw new PluginException($"the operator reports no loss of quorum for {name}; {remedy}");
            }

            await call.AnnotateAsync<RaftCluster>(name, Labels.ProposeRecovery, TimeText.Format(since));
            if (call.Get(Flags.DryRun))
                return;

            var deadline = DateTime.UtcNow + Patience;
            cluster = await call.WaitAsync<RaftCluster>(name, current => FindProposal(current) is not null ? null
                : DateTime.UtcNow < deadline && !IsFinal(current) ? "waiting for the operator's proposal"
                : throw new PluginException($"the operator proposes no recovery: {FindEmergency(current) ?? Explain(current)}"));
        }

        if (FindEmergency(cluster) is { } alternative)
            await Console.Error.WriteLineAsync($"warning: the volumes may have newer data. {Terminal.Clean(alternative)}");
        await call.ConfirmAsync(Approval.Omit(Explain(cluster), cluster.Status));
        if (!await call.AnnotateAsync<RaftCluster>(name, Labels.ApproveRecovery, FindProposal(cluster)!))
            return;

        await call.WaitAsync<RaftCluster>(name, current => current.Status.Recovery?.State switch
        {
            RecoveryStates.Rebuilding when Invocation.Condition(current, ConditionTypes.Available)?.Status == true => null,
            RecoveryStates.Done => null,
            null or RecoveryStates.None or RecoveryStates.Proposed when current.GetAnnotation(Labels.ApproveRecovery) is null =>
                throw new PluginException("the cluster has changed since the proposal; run the command again"),
            _ => Invocation.Activity(current),
        });
        call.Say($"{name} accepts writes again. Restart applications that hold locks or leases, and take a backup.");
        call.Say("Waiting for the other members. You can interrupt this; the operator continues.");
        await call.WaitAsync<RaftCluster>(
            name, current => current.Status.Recovery?.State == RecoveryStates.Done ? null : Invocation.Activity(current));
        call.Say($"{name} has recovered.");
    }

    private static string? FindEmergency(RaftCluster cluster) =>
        Invocation.Condition(cluster, ConditionTypes.RepairBlocked) is { Status: true } emergency ? emergency.Message : null;

    /// <summary>Whether the operator has examined the volumes, and has found nothing to propose.</summary>
    private static bool IsFinal(RaftCluster cluster) =>
        Invocation.Condition(cluster, ConditionTypes.RecoveryProposed)?.Reason
            is "NoBackup" or "SurvivorsUnreachable" or StartObstacle.Replaced or UpgradeReport.ClusterVersionTooOld;

    /// <summary>Returns the proposal once the condition describes it.</summary>
    private static string? FindProposal(RaftCluster cluster) =>
        cluster.Status.Recovery is { State: RecoveryStates.Proposed, Proposal: { } proposal }
        && Explain(cluster).Contains(proposal, StringComparison.Ordinal)
            ? proposal
            : null;

    private static string Explain(RaftCluster cluster) =>
        (Invocation.Condition(cluster, ConditionTypes.RecoveryProposed) ?? Invocation.Condition(cluster, ConditionTypes.Available))?.Message
        ?? "it has not reported a status";
}
