// SPDX-License-Identifier: Apache-2.0

using Raft.EndToEnd.Tests.Backups;
using Raft.EndToEnd.Tests.Environment;
using Raft.Protocol;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

[Trait("Duration", "long")]
public sealed class MovingTenants(SampleCluster shared) : RecoveryScenario(shared)
{
    private Guide MoveGuide => new(Environment, "move-a-tenant");

    [Fact]
    public async Task The_plugin_raises_a_new_cluster_and_protects_its_history_and_its_standby_follows()
    {
        const string Above = "--above=80000000000000";
        var (pool, standby) = (Track("pool-2"), Track("standby"));
        await Kubernetes.ApplyAsync(pool.Manifest(1));
        await pool.WaitUntilStableAsync(1);

        Assert.Matches("Would raise.*\nRaised the revision from 1 to [0-9]{14}", await MoveGuide.RunAsync("Raise the target"));
        Assert.Contains("needs no raise", await pool.PluginAsync("raise-revision", "--above=sample"));

        await pool.PluginAsync("put", "a", "1");
        Assert.Contains("add --discard-history", await RefusalAsync("--yes"));
        await Kubernetes.ApplyAsync($$"""
            {{standby.Manifest(1)}}
              bootstrap:
                follow: {endpoints: ["https://pool-2-client:2379"], tlsSecretRef: {name: pool-2-client-tls} }
            """);
        await Resource(standby).WaitForConditionAsync("Following", reason: "Following");
        await Resource(standby).WaitAsync("the latest version", status => (uint?)status["clusterVersion"] == ClusterVersion.Latest);

        var json = await pool.PluginAsync("raise-revision", Above, "--discard-history", "--yes", "-o=json");
        Assert.Contains("\"revision\": \"80001000000000\"", json);
        await Resource(standby).WaitAsync("the standby has skipped", status => (long?)status["standby"]?["revision"] == 80_001_000_000_000);

        async Task<string> RefusalAsync(params string[] flags) => (await Assert.ThrowsAsync<CommandFailedException>(
            () => pool.PluginAsync("raise-revision", [Above, .. flags]))).Message;
    }

    [Fact]
    public async Task The_guide_mirrors_one_tenant_and_loses_no_write_of_a_client_that_was_not_stopped()
    {
        var dedicated = Track("dedicated");
        try
        {
            await Sample.PatchAsync("""{"auth": {"enabled": true}}""");
            var user = new CustomResource(Kubernetes, "RaftUser", "team-a");
            await user.ApplyAsync("clusterRef: {name: sample}, permissions: [{prefix: /team-a/, access: ReadWrite}]");
            await user.WaitForConditionAsync("Ready");
            await Sample.PluginAsync("put", "/team-b/other", "1");
            await Sample.PluginAsync("put", "/team-a/first", "1");
            await MoveGuide.RunAsync("Move with the mirror");

            var writing = WriteUntilDeniedAsync();
            await MoveGuide.RunAsync("Cut over");
            string[] written = ["/team-a/first", .. await writing];
            await MoveGuide.RunAsync("Remove the tenant from the source");

            await dedicated.PluginAsync("put", "/team-a/later", "1", "--secret=team-a-dedicated-credentials");
            var keys = await dedicated.PluginAsync("ctl", "--", "get", "--prefix", "/", "--keys-only");
            Assert.Equal(written.Append("/team-a/later").Order(), keys.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order());
        }
        finally
        {
            await Sample.KubectlAsync("delete", "raftusers", "--all");
            await DiscardSampleAsync();
        }
    }

    private async Task<List<string>> WriteUntilDeniedAsync()
    {
        List<string> keys = [];
        var denial = await Assert.ThrowsAsync<CommandFailedException>(async () =>
        {
            for (var deadline = DateTime.UtcNow + Timeout; DateTime.UtcNow < deadline;)
            {
                var key = $"/team-a/{keys.Count}";
                await Sample.PluginAsync("put", key, "1", "--secret=team-a-credentials");
                keys.Add(key);
            }
        });
        Assert.Contains("permission denied", denial.Message);
        return keys;
    }
}
