// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Text.Json.Nodes;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

internal static class MemberCommands
{
    private static readonly Argument<string> Member = new("MEMBER") { Description = "The member's pod, such as sample-2." };

    public static Command Restart() =>
        new Command("restart", "Restart the members one at a time, the leader last.") { Flags.Cluster, Flags.Yes }.Changing(RestartAsync);

    public static Command Replace() =>
        new Command("replace", "Replace a member and its volume.") { Member, Flags.Yes }.Changing(ReplaceAsync);

    private static async Task RestartAsync(Invocation call)
    {
        var cluster = await call.GetClusterAsync();
        Invocation.Activity(cluster);
        if (cluster.Spec.Updates.Hold)
            throw new PluginException($"{cluster.Name()} holds all restarts; set spec.updates.hold to false");
        if (Invocation.Condition(cluster, ConditionTypes.RepairBlocked) is { Status: true } emergency)
            throw new PluginException($"no member restarts now: {emergency.Message}");
        if (cluster.Spec.Replicas < 3)
            await call.ConfirmAsync($"With fewer than three members, {cluster.Name()} is unavailable while one restarts. No data is lost.");

        var pods = (cluster.Status.Members ?? []).Select(member => member.PodUid).ToHashSet();
        var change = new JsonObject { ["spec"] = new JsonObject { ["restartAt"] = TimeText.Format(DateTime.UtcNow) } };
        if (await call.PatchAsync<RaftCluster>(cluster.Name(), change))
        {
            await call.WaitAsync<RaftCluster>(
                cluster.Name(), current => HasEnded(current, member => pods.Contains(member.PodUid)) ? null : Invocation.Activity(current));
            call.Say("All members have restarted.");
        }
    }

    private static async Task ReplaceAsync(Invocation call)
    {
        var name = call.Get(Member)!;
        var notMember = new PluginException($"pod {name} is not a member; see `kubectl raft status`");
        var cluster = await call.GetClusterAsync((await call.Api.GetAsync<V1Pod>(name)).GetLabel(Labels.Cluster) ?? throw notMember);
        var id = cluster.Status.Members?.FirstOrDefault(member => member.Name == name)?.Id ?? throw notMember;
        Invocation.Activity(cluster);
        RequireWayOut(cluster, name);
        var others = cluster.Status.Members.Count(member => member.Name != name && member.Health == "Healthy");
        if (others == 0)
            throw new PluginException($"no other healthy member has the data of {name}; add or repair members first");

        if (Invocation.Condition(cluster, ConditionTypes.Degraded) is { Reason: "NodeDown" } outage)
        {
            var warning = cluster.Status.FindAction(ActionKinds.ReplaceMember, name)?.Description ?? outage.Message;
            await Console.Error.WriteLineAsync($"warning: {Terminal.Clean(warning)}");
        }

        var unhealthy = cluster.Status.Members.Where(member => member.Health != "Healthy").Select(member => member.Name).ToList();
        if (unhealthy is [var first, ..] && !unhealthy.Contains(name))
        {
            await Console.Error.WriteLineAsync(
                $"warning: the replacement waits until {Terminal.Clean(first)} is healthy, even if you interrupt this command. To withdraw "
                + $"it, run: kubectl annotate pod -n {cluster.Namespace()} {name} {Labels.Replace}-");
        }

        await call.ConfirmAsync($"{name} loses its PVC, and copies the data from the other members. Healthy other members: {others}.");
        if (await call.AnnotateAsync<V1Pod>(name, Labels.Replace, "true"))
        {
            await call.WaitAsync<RaftCluster>(
                cluster.Name(),
                current => HasEnded(current, member => member.Id == id) || IsBack(current, name, id) ? null : Invocation.Activity(current));
            call.Say($"{name} has been replaced.");
        }
    }

    /// <summary>Refuses a request that would only wait, and take effect at some later time.</summary>
    private static void RequireWayOut(RaftCluster cluster, string name)
    {
        var member = cluster.Status.Members!.First(one => one.Name == name);
        var emergency = FindProblem(cluster, ConditionTypes.RepairBlocked) ?? FindProblem(cluster, ConditionTypes.QuorumLost);
        var isUnlisted = cluster.Status.Actions is not null && cluster.Status.FindAction(ActionKinds.ReplaceMember, name) is null;
        var isRefused = member.Health is "Healthy" or "Lagging" ? emergency is not null : isUnlisted && member.Learner != true;
        if (isRefused)
        {
            var cause = (emergency ?? FindProblem(cluster, ConditionTypes.Degraded))?.Message ?? "see `kubectl raft status`";
            throw new PluginException($"{name} cannot be replaced now: {cause}");
        }
    }

    private static Finding? FindProblem(RaftCluster cluster, string type) =>
        Invocation.Condition(cluster, type) is { Status: true } problem ? problem : null;

    /// <summary>Other members can keep the cluster from its usual phase for a long time.</summary>
    private static bool IsBack(RaftCluster cluster, string name, string formerId) =>
        cluster.Status.Members?.FirstOrDefault(one => one.Name == name) is { Role: "Follower" or "Leader", Id: { } id } member
        && id != formerId && (member.Health == "Healthy" || FindProblem(cluster, ConditionTypes.RepairBlocked) is not null)
        && cluster.Status.Members.Any(other => other.Name != name && other.Health != "Healthy");

    private static bool HasEnded(RaftCluster cluster, Func<MemberStatus, bool> isOld) =>
        cluster.Status is { Phase: Phases.Running or StandbyPhases.Following or StandbyPhases.Stalled or StandbyPhases.Frozen }
        && cluster.Status.Members?.Any(isOld) == false;
}
