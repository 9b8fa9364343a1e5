// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;
using Raft.Surroundings.Tests.Trials;

namespace Raft.Surroundings.Tests.Conditions;

/// <summary>The network drops all packets between the applications and the cluster.</summary>
internal sealed class Outage(int seconds) : Condition
{
    public override string Name => $"outage-{seconds}";

    /// <summary>The test suite has time for one outage: the shortest that outlasts the pings and the leases.</summary>
    public override bool IsIndependentOfTiming => seconds == 45;

    /// <summary>Even after the shortest outage, TCP's next attempt can be five seconds away.</summary>
    public override TimeSpan Tolerance => TimeSpan.FromSeconds(7);

    /// <summary>TCP doubles its pause after each lost packet, so the next attempt can come as late as the outage was long.</summary>
    public override TimeSpan Patience => TimeSpan.FromSeconds(seconds + 30);

    public override Task HappenAsync(TrialScene scene) => scene.BlackOutAsync(async () =>
    {
        await Shell.RunAsync($"iptables -w -A INPUT -d {TrialScene.ClientAddress} -j DROP");
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        await Shell.RunAsync("iptables -w -F INPUT");
    });
}
