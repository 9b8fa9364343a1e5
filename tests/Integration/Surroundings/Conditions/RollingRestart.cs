// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;
using Raft.Surroundings.Tests.Trials;

namespace Raft.Surroundings.Tests.Conditions;

/// <summary>One member after the other restarts, behind HAProxy with the configuration in the manual.</summary>
internal sealed class RollingRestart : Condition
{
    /// <summary>HAProxy checks each member every two seconds.</summary>
    private static readonly TimeSpan TwoChecks = TimeSpan.FromSeconds(4);

    public override string Name => "rolling-restart";

    public override bool RestartsMembers => true;

    public override async Task FillAsync(TrialScene scene)
    {
        var port = FreePort.Take();
        var guide = await File.ReadAllTextAsync(Repository.Find("docs/how-to/use-a-load-balancer.md"));
        var file = $"{scene.Folder}/haproxy.cfg";
        await File.WriteAllTextAsync(file, ProxyGuide.Configure(guide, "haproxy", $"0.0.0.0:{port}", scene.Cluster.Members));
        scene.Run("haproxy", ["/usr/sbin/haproxy", "-db", "-f", file]);
        scene.ProxyPort = port;
    }

    public override async Task HappenAsync(TrialScene scene)
    {
        foreach (var member in scene.Cluster.Members)
        {
            await member.Process!.TerminateAsync();
            scene.Restart(member);
            await scene.Cluster.WaitUntilReadyAsync(member);
            await Task.Delay(TwoChecks);
        }
    }
}
