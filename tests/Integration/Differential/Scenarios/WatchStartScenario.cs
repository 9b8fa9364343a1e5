// SPDX-License-Identifier: Apache-2.0

using Raft.Differential.Tests.Comparison;
using Raft.Differential.Tests.Requests;
using Raft.Differential.Tests.Servers;

namespace Raft.Differential.Tests.Scenarios;

/// <summary>Creates watchers with start revisions that no store can have.</summary>
internal static class WatchStartScenario
{
    public static async Task RunAsync(ScenarioReport report)
    {
        await using var etcd = await ComparedServer.ConnectAsync("etcd", TestServers.StartEtcdAsync());
        await using var raft = await ComparedServer.ConnectAsync("raft", TestServers.StartRaftAsync());
        foreach (var start in new[] { long.MaxValue, -1, long.MinValue })
        {
            var watch = new WatchStep(0, new() { CreateRequest = new() { Key = KvRequests.Bytes("a"), StartRevision = start } });
            report.Compare(
                watch.ToString(), (await etcd.WatchAsync(watch, now: 1)).ToString(), (await raft.WatchAsync(watch, now: 1)).ToString(),
                start < 0 ? KnownDifference.NegativeStartRevisions : null);
        }
    }
}
