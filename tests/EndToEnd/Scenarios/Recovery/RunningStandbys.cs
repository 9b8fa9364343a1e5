// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Raft.EndToEnd.Tests.Backups;
using Raft.EndToEnd.Tests.Environment;
using Raft.EndToEnd.Tests.Workload;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

[Trait("Duration", "long")]
public sealed class RunningStandbys(SampleCluster shared) : RecoveryScenario(shared)
{
    private Guide StandbyGuide => new(Environment, "run-a-standby");

    [Fact]
    public async Task A_standby_follows_through_rolling_updates_is_backed_up_and_takes_over_with_all_writes()
    {
        var (standby, restored, version) = (Track("standby"), Track("restored"), Environment.SecondTag);
        var writes = new ConcurrentDictionary<string, string>();
        await Sample.WaitUntilStableAsync(3);
        await using (var client = new WritingClient("both", Both, writes))
        {
            await client.WaitForWritesAsync(200, Timeout);
            await StandbyGuide.RunAsync("Start the standby", "Watch it");
            foreach (var cluster in new[] { standby, Sample })
                await cluster.PatchAsync($$"""{"version": "{{version}}"}""");
            await Task.WhenAll(standby.WaitUntilStableAsync(3, version), Sample.WaitUntilStableAsync(3, version));
            await Resource(standby).WaitForConditionAsync("Following", reason: "Following");

            await CreateSwiftStoreAsync();
            await Backup("copy").ApplyAsync("clusterRef: {name: standby}, storeRef: {name: backups}");
            await Backup("copy").WaitForConditionAsync("Ready");

            // The client reads each eighth write back from the next member, which can be one of the other cluster.
            await StandbyGuide.RunAsync("Promote it");
            await client.WaitForWritesAsync(200, Timeout);
            Assert.Empty((await client.StopAsync()).Inconsistencies);
        }

        var revision = await GetRevisionAsync(standby);
        Assert.Equal(0, (await Verification.CompareAsync(standby.Membership.Reachable(), writes, revision)).Lost);
        await Resource(Sample).WaitForConditionAsync("Following", "False", "Frozen");
        Assert.Contains("frozen", (await Assert.ThrowsAsync<CommandFailedException>(() => Sample.PluginAsync("put", "late", "1"))).Message);
        await standby.KubectlAsync("wait", "--for=delete", "deployment/standby-follow", "--timeout=60s");

        await StartRestoreAsync(restored, "name: copy");
        await restored.WaitUntilStableAsync(1);
        await restored.PluginAsync("put", "ordinary", "1");
        await DiscardSampleAsync();

        IReadOnlyList<MemberConnection> Both() => [.. Sample.Membership.Reachable(), .. standby.Membership.Reachable()];
    }

    [Fact]
    public async Task A_standby_whose_source_is_gone_is_promoted_by_force()
    {
        var standby = Track("standby");
        await StandbyGuide.RunAsync("Start the standby");
        await Sample.PluginAsync("put", "load/last", "write");
        var revision = await GetRevisionAsync(Sample);
        await Resource(standby).WaitAsync("the last write", status => (long?)status["standby"]?["revision"] == revision);
        var refusal = await Assert.ThrowsAsync<CommandFailedException>(() => standby.PluginAsync("promote", "--force", "--yes"));
        Assert.Contains("the source has responded", refusal.Message);

        await DiscardSampleAsync();
        await Resource(standby).WaitForConditionAsync("Following", "False", message: "may lose the source's writes");
        await standby.PatchAsync("""{"bootstrap": null}""");
        await Resource(standby).WaitForConditionAsync("Following", "False", "NoSource");
        await Assert.ThrowsAsync<CommandFailedException>(() => standby.PluginAsync("put", "early", "1"));
        await StandbyGuide.RunAsync("Promote it by force");

        Assert.True(await GetRevisionAsync(standby) > 1_000_000_000);
        await AssertContainsAsync("guide: promote by force", standby, 3, new Dictionary<string, string> { ["load/last"] = "write" });
    }

    [Fact]
    public async Task The_migration_guide_promotes_a_standby_of_etcd()
    {
        var moved = Track("moved");
        var writes = new ConcurrentDictionary<string, string>();
        await using var etcd = await SourceEtcd.StartAsync(Kubernetes);
        var guide = new Guide(Environment, "migrate-from-etcd") { Variables = { ["SOURCE_URL"] = etcd.Url } };
        await using (var client = new WritingClient("etcd", () => [etcd.Connection, .. moved.Membership.Reachable()], writes))
        {
            await client.WaitForWritesAsync(200, Timeout);
            await guide.RunAsync("Start the standby", "Freeze etcd");
            await moved.PluginAsync("promote", "--cancel");
            await client.WaitForWritesAsync(200, Timeout);

            await moved.WaitUntilStableAsync(3);
            await guide.RunAsync("Freeze etcd");
            await etcd.StopAsync();
            await guide.RunAsync("Complete the promotion");
            await client.WaitForWritesAsync(200, Timeout);
        }

        await AssertContainsAsync("guide: use the promoted standby of etcd", moved, 3, writes);
    }

    private static async Task<long> GetRevisionAsync(RaftClusterUnderTest cluster) =>
        (await (await cluster.Membership.LeaderAsync()).Maintenance.StatusAsync(new())).Header.Revision;
}
