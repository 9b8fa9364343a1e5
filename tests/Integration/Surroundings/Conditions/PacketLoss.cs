// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;
using Raft.Surroundings.Tests.Trials;

namespace Raft.Surroundings.Tests.Conditions;

/// <summary>The network loses every twentieth packet at random, between members too.</summary>
internal sealed class PacketLoss : Condition
{
    public override string Name => "packet-loss";

    public override async Task HappenAsync(TrialScene scene)
    {
        await Shell.RunAsync("iptables -w -A INPUT -m statistic --mode random --probability 0.05 -j DROP");
        await Task.Delay(TimeSpan.FromSeconds(20));
        await Shell.RunAsync("iptables -w -F INPUT");
    }
}
