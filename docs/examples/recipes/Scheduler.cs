// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using static Recipes.Keys;

namespace Recipes;

/// <summary>Waits until this process is the leader, and stays so while its lease lives.</summary>
internal static class Scheduler
{
    public static async Task RunAsync(ChannelBase channel, string name)
    {
        await using var session = await Session.OpenAsync(channel);
        var won = await new V3Electionpb.Election.ElectionClient(channel)
            .CampaignAsync(new() { Name = Bytes("/elections/scheduler"), Lease = session.Id, Value = Bytes(name) });
        Console.WriteLine($"{name} leads with token {won.Leader.Rev}");

        await session.Lost;
        Console.WriteLine("lost the leadership");
    }
}
