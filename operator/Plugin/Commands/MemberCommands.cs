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
            call.Confirm($"With fewer than three members, {cluster.Name()} is unavailable while one restarts. No data is lost.");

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
            await Console.Error.WriteLineAsync($"warning: {Terminal.Clean(outage.Message.Split(". To replace it now")[0])}");
        call.Confirm($"{name} loses its PVC, and copies the data from the other members. Healthy other members: {others}.");
        if (await call.AnnotateAsync<V1Pod>(name, Labels.Replace, "true"))
        {
            // The other damaged members can keep the cluster from its usual phase.
            await call.WaitAsync<RaftCluster>(cluster.Name(), current =>
                HasEnded(current, member => member.Id == id) || (FindEmergency(current)?.Reason == EmergencyReport.SeveralDamaged
                    && current.Status.Members!.Any(member => member.Name == name && member.Id != id && member.Role == "Follower"))
                    ? null
                    : Invocation.Activity(current));
            call.Say($"{name} has been replaced.");
        }
    }

    private static Finding? FindEmergency(RaftCluster cluster) =>
        new[] { ConditionTypes.RepairBlocked, ConditionTypes.QuorumLost }.Select(type => Invocation.Condition(cluster, type))
            .FirstOrDefault(condition => condition?.Status == true);

    /// <summary>In an emergency, the operator accepts only the replacements that its message offers.</summary>
    private static void RequireWayOut(RaftCluster cluster, string name)
    {
        if (FindEmergency(cluster) is not { } emergency)
            return;
        var isDamaged = Invocation.Condition(cluster, ConditionTypes.Degraded)?.Message.Split(EmergencyReport.OthersPreface)[0]
            .Contains($"{name}: ", StringComparison.Ordinal) == true;
        var command = EmergencyReport.ReplaceCommand(ClusterNames.Of(cluster), name);
        var isOffered = emergency.Message.Contains(command, StringComparison.Ordinal);
        var isHealthy = cluster.Status.Members!.Any(member => member.Name == name && member.Health == "Healthy");
        if (emergency.Reason != EmergencyReport.SeveralDamaged || isHealthy || (isDamaged && !isOffered))
            throw new PluginException($"{name} cannot be replaced now: {emergency.Message}");
    }

    private static bool HasEnded(RaftCluster cluster, Func<MemberStatus, bool> isOld) =>
        cluster.Status is { Phase: Phases.Running or StandbyPhases.Following or StandbyPhases.Stalled or StandbyPhases.Frozen }
        && cluster.Status.Members?.Any(isOld) == false;
}
