// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Access;
using Raft.Operator.Planning.Recovery;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

internal static class PromotionCommand
{
    private static readonly Option<bool> Stopped = new("--source-stopped") { Description = "Confirm that the frozen etcd has stopped." };
    private static readonly Option<bool> Cancel = new("--cancel") { Description = "Abandon the promotion, and release the source." };
    private static readonly Option<bool> Force = new("--force") { Description = "Promote without the source. This can lose writes." };

    private static readonly Option<bool> OldPasswords =
        new("--accept-old-passwords") { Description = "Promote although users have changed in etcd since the import." };

    public static Command Create() =>
        new Command("promote", "Make a standby serve in place of its source.")
        {
            Flags.Cluster, Stopped, Cancel, Force, OldPasswords, Flags.Yes,
        }.Changing(RunAsync);

    public static string Describe(FollowStatus status) => status.IsStandby()
        ? $"{status.Phase} at revision {status.Revision}, at most {status.LagSeconds} s behind its source"
            + (status.UpdatedAt is { } time ? $" as of {TimeText.Format(time)}" : "")
            + (status.Compared ? "" : "; not all keys have been compared")
        : $"{status.Phase} at revision {status.Revision}";

    private static async Task RunAsync(Invocation call)
    {
        if (new[] { Stopped, Cancel, Force }.Count(call.Get) > 1)
            throw new PluginException("--source-stopped, --cancel and --force exclude each other");

        var cluster = await call.GetClusterAsync();
        var name = cluster.Name();
        Invocation.Activity(cluster);
        if (cluster.Status?.Standby is not { } standby)
            throw new PluginException($"{name} is not a standby, or its import has not finished; see `kubectl raft status {name}`");
        if (standby.Phase == StandbyPhases.Frozen && !call.Get(Force))
            throw new PluginException($"{name} is a frozen source; name its standby");
        if (standby.Phase == StandbyPhases.Promoted && call.Get(Cancel))
            throw new PluginException($"{name} has been promoted, which is final");

        if (standby.Phase == StandbyPhases.Promoted)
            call.Say($"{name} has been promoted.");
        else if (call.Get(Force))
            await ForceAsync(call, cluster, standby);
        else if (call.Get(Cancel))
            await CancelAsync(call, cluster, standby);
        else
            await PromoteAsync(call, cluster, standby);
        if (call.Get(Flags.Wait) && !call.Get(Flags.DryRun) && standby.Phase != StandbyPhases.Frozen)
            await ReportUsersAsync(call, name);
    }

    /// <summary>Waits until a promoted cluster has applied its RaftUsers, and lists the copies that remain.</summary>
    private static async Task ReportUsersAsync(Invocation call, string name)
    {
        var cluster = await call.WaitAsync<RaftCluster>(
            name, static current => AwaitsUsers(current) ? "applying the users" : null, afterTimeout: "but the cluster has been promoted");
        if (cluster.Status is not { Standby.Phase: StandbyPhases.Promoted, Access: { } access })
            return;
        if (access.Problem is { } problem)
            call.Say($"The users have not been applied yet: {problem}");
        foreach (var line in CopiedAccessText.Describe(cluster.Namespace(), name, access.CopiedUsers, access.CopiedRoles))
            call.Say(line);

        static bool AwaitsUsers(RaftCluster current) => current.Status.Standby?.Phase == StandbyPhases.Promoted
            && (current.Status.Access is { Problem: AccessScope.RejectsWrites }
                || (current.Status.Access is null && new AccessScope(current, [], []).HasUsers));
    }

    private static async Task ForceAsync(Invocation call, RaftCluster cluster, FollowStatus standby)
    {
        if (standby.SourceResponds)
        {
            // The condition also names the cause if the standby cannot follow, such as a certificate.
            var explanation = Explain(cluster);
            throw new PluginException(
                explanation.Contains(StandbyRule.ForceRefusal, StringComparison.Ordinal) ? explanation : StandbyRule.ForceRefusal);
        }

        var statesLoss =
            Invocation.Condition(cluster, ConditionTypes.Following) is { Status: false, Reason: not StandbyReport.PromotionBlocked };
        var loss = statesLoss ? Explain(cluster) : "Writes may be lost. The source must stay off. The revision is raised.";
        await call.ConfirmAsync(loss);
        if (await RequestAsync(call, cluster, PromotionAction.Force, standby.Revision, static current => !current.RejectsWrites()))
            call.Say($"{cluster.Name()} accepts writes. Restart applications that hold locks or leases, and take a backup.");
    }

    private static async Task CancelAsync(Invocation call, RaftCluster cluster, FollowStatus standby)
    {
        if (!await RequestAsync(call, cluster, PromotionAction.Cancel, standby.Attempt, static now => now?.Phase != StandbyPhases.Promoted))
            return;

        await call.WaitAsync<RaftCluster>(
            cluster.Name(), static current => current.Status.Standby.IsReleasePending() ? StandbyReport.PendingRelease : null,
            afterTimeout: "but the promotion has been abandoned");
        call.Say($"The promotion has been abandoned, and {cluster.Name()} does not freeze its source.");
    }

    private static async Task PromoteAsync(Invocation call, RaftCluster cluster, FollowStatus standby)
    {
        var (name, attempt) = (cluster.Name(), standby.Attempt);
        if (call.Get(Stopped))
        {
            if (standby.Phase is not (StandbyPhases.Drained or StandbyPhases.Confirmed))
            {
                throw new PluginException(
                    $"no promotion awaits the stop of etcd; start it if it has stopped, and run `kubectl raft promote {name}`: "
                    + Explain(cluster));
            }

            if (!await RequestAsync(call, cluster, PromotionAction.Confirm, attempt, static now => now?.Phase != StandbyPhases.Drained))
                return;
        }
        else if (!standby.IsPromoting())
        {
            if (standby is { SourceResponds: false } or { Phase: StandbyPhases.Stalled })
                throw new PluginException(Explain(cluster));

            await call.ConfirmAsync($"{name} is {Describe(standby)}. The source will reject all writes from now on.");
            var action = call.Get(OldPasswords) ? PromotionAction.BeginWithOldPasswords : PromotionAction.Begin;
            if (!await RequestAsync(call, cluster, action, ++attempt, current => current?.Attempt == attempt))
                return;
        }

        cluster = await call.WaitAsync<RaftCluster>(name, current => current.Status.Standby switch
        {
            { Phase: StandbyPhases.Promoted } => null,
            var status when !status.IsPromoting() => throw new PluginException(
                $"the promotion was abandoned: {status?.AbandonedBecause}; {name} remains a standby, and "
                + (status.IsReleasePending() ? StandbyReport.PendingRelease : "does not freeze its source")),
            _ when NeedsUser(current) => throw new PluginException(Explain(current)),
            _ when Invocation.Condition(current, ConditionTypes.Following)?.Reason == StandbyReport.AwaitingStop => null,
            _ => Explain(current),
        });
        call.Say(cluster.Status.Standby!.Phase == StandbyPhases.Promoted
            ? $"{name} has been promoted at revision {cluster.Status.Standby.Revision}. Its source stays frozen."
            : $"{Explain(cluster)} {name} does not serve until you then run `kubectl raft promote {name} --source-stopped`.");
    }

    /// <returns>False if the caller does not wait.</returns>
    private static async Task<bool> RequestAsync(
        Invocation call, RaftCluster cluster, PromotionAction action, long number, Func<FollowStatus?, bool> isAccepted)
    {
        var request = new PromotionRequest(action, ClusterId.Parse(cluster.Status.ClusterId)!.Value, number);
        if (!await call.AnnotateAsync<RaftCluster>(cluster.Name(), Labels.Promote, request.ToString()))
            return false;

        var handled = await call.WaitAsync<RaftCluster>(
            cluster.Name(), static current => current.GetAnnotation(Labels.Promote) is null ? null : Invocation.Activity(current),
            afterTimeout: "so the outcome is unknown, and a frozen source must stay frozen");
        return isAccepted(handled.Status.Standby)
            ? true
            : throw new PluginException(
                "the operator has rejected the request, because the state has changed or a member is unhealthy; the events in "
                + $"`kubectl describe raftcluster {cluster.Name()}` have the cause");
    }

    /// <summary>The operator reports a stall at once if waiting cannot help, and otherwise after a minute.</summary>
    private static bool NeedsUser(RaftCluster cluster) =>
        Invocation.Condition(cluster, ConditionTypes.Following) is { Status: false }
        && Invocation.Condition(cluster, ConditionTypes.Stalled) is { Status: true };

    private static string Explain(RaftCluster cluster) =>
        Approval.Omit(Invocation.Condition(cluster, ConditionTypes.Following)?.Message ?? "waiting for the operator", cluster.Status);
}
