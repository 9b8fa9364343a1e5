// SPDX-License-Identifier: Apache-2.0

using Etcdserverpb;
using V3Electionpb;
using static Recipes.Keys;

namespace Recipes;

/// <summary>Waits until this process is the leader, and leads until it may have been replaced.</summary>
internal static class Scheduler
{
    public static async Task RunAsync(Connection cluster, string name)
    {
        var (session, won) = await Session.QueueAsync(cluster, (channel, lease, options) => new Election.ElectionClient(channel)
            .CampaignAsync(new() { Name = Bytes("/elections/scheduler"), Lease = lease, Value = Bytes(name) }, options));
        await using var release = session;
        Console.WriteLine($"{name} leads with token {won.Leader.Rev}");
        try
        {
            // The leadership also ends if another client deletes the key.
            var own = new RangeRequest { Key = won.Leader.Key, MaxCreateRevision = won.Leader.Rev };
            while ((await cluster.RangeAsync(own, session.Lost)).Kvs.Count > 0)
                await Task.Delay(1_000, session.Lost); // the leader's work goes here, and must end with session.Lost
        }
        catch (OperationCanceledException)
        {
            // The lease may have expired.
        }

        Console.WriteLine("lost the leadership");
    }
}
