// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Text.Json.Nodes;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning;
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
        if (cluster.Spec.Replicas < 3)
            call.Confirm($"With fewer than three members, {cluster.Name()} is unavailable while one restarts. No data is lost.");

        var pods = (cluster.Status.Members ?? []).Select(member => member.PodUid).ToHashSet();
        var change = new JsonObject { ["spec"] = new JsonObject { ["restartAt"] = TimeText.Format(DateTime.UtcNow) } };
        if (await call.PatchAsync<RaftCluster>(cluster.Name(), change))
            await WaitAsync(call, cluster, member => pods.Contains(member.PodUid), "All members have restarted.");
    }

    private static async Task ReplaceAsync(Invocation call)
    {
        var name = call.Get(Member)!;
        var notMember = new PluginException($"pod {name} is not a member; see `kubectl raft status`");
        var cluster = await call.GetClusterAsync((await call.Api.GetAsync<V1Pod>(name)).GetLabel(Labels.Cluster) ?? throw notMember);
        var id = cluster.Status.Members?.FirstOrDefault(member => member.Name == name)?.Id ?? throw notMember;
        Invocation.Activity(cluster);
        var others = cluster.Status.Members.Count(member => member.Name != name && member.Health == "Healthy");
        if (others == 0)
            throw new PluginException($"no other healthy member has the data of {name}; add or repair members first");

        if (Invocation.Condition(cluster, ConditionTypes.Degraded) is { Reason: "NodeDown" } outage)
            await Console.Error.WriteLineAsync($"warning: {Terminal.Clean(outage.Message.Split(". To replace it now")[0])}");
        call.Confirm($"{name} loses its PVC, and copies the data from the other members. Healthy other members: {others}.");
        if (await call.AnnotateAsync<V1Pod>(name, Labels.Replace, "true"))
            await WaitAsync(call, cluster, member => member.Id == id, $"{name} has been replaced.");
    }

    private static async Task WaitAsync(Invocation call, RaftCluster cluster, Func<MemberStatus, bool> isOld, string result)
    {
        await call.WaitAsync<RaftCluster>(cluster.Name(), current =>
            current.Status is { Phase: Phases.Running or StandbyPhases.Following or StandbyPhases.Stalled or StandbyPhases.Frozen }
            && current.Status.Members?.Any(isOld) == false ? null : Invocation.Activity(current));
        call.Say(result);
    }
}
