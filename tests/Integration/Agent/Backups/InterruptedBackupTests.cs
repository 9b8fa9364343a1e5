// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Stores;
using Raft.AgentApi;
using Raft.ObjectStores;
using Xunit.Sdk;

namespace Raft.Agent.Tests.Backups;

[Trait("Scenario", "B3")]
public sealed class InterruptedBackupTests
{
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromMinutes(3);

    [Fact]
    [Trait("Duration", "slow")]
    [Trait("Needs", "programs")]
    public async Task Killing_the_agent_the_source_or_the_leader_during_an_upload_results_in_one_intact_backup()
    {
        // The snapshot must exceed the agent's buffers, so that early interruptions occur while the source is sending.
        var mebibytes = ScenarioSize.Select(24, 48);
        await using var scenario = await BackupScenario.StartAsync(members: 3, StoreKind.Swift);
        var proxy = await scenario.Bucket.StartProxyAsync();
        await scenario.FillAsync(mebibytes);

        foreach (var percent in ScenarioSize.Select<int[]>([1], [1, 25, 50, 75, 99]))
        {
            var bytes = ((long)mebibytes << 20) * percent / 100;
            await KillAgentAsync(scenario, proxy.HoldUploads(bytes), $"agent-{percent}");
            await KillMemberAsync(scenario, proxy.HoldUploads(bytes), $"source-{percent}", killLeader: false);
            await KillMemberAsync(scenario, proxy.HoldUploads(bytes), $"leader-{percent}", killLeader: true);
        }

        await scenario.RestoreAsync(BackupScenario.Newest());
        await scenario.Writers.AssertContainedAsync(scenario.Channel, long.MaxValue);
    }

    [Fact]
    [Trait("Scenario", "B13")]
    public async Task A_crash_during_a_backup_is_harmless_only_if_the_manifest_is_written_last()
    {
        await using var scenario = await BackupScenario.StartAsync();

        await CrashAndRetryAsync("ordered", manifestFirst: false);
        var detected = await Assert.ThrowsAsync<NullException>(() => CrashAndRetryAsync("reversed", manifestFirst: true));

        Assert.Contains("BackupDamaged", detected.Message, StringComparison.Ordinal);

        async Task CrashAndRetryAsync(string id, bool manifestFirst)
        {
            var crashing = new TaskRunner(new ScenarioLogger())
            {
                CreateStore = (_, _, _) => new SingleWriteStore(scenario.Bucket.Open(), manifestFirst),
            };
            await crashing.RunAsync(scenario.Backup(id), default);
            Assert.Single(await scenario.ListAsync($"full/{id}/"));
            await RetryAndVerifyAsync(scenario, id);
        }
    }

    private static async Task KillAgentAsync(BackupScenario scenario, TransferHold hold, string id)
    {
        using (hold)
        {
            await using var agent = new AgentProcess(scenario.Backup(id));
            await hold.Reached.WaitAsync(UploadTimeout);
            await agent.Process.KillAsync();
        }

        await scenario.FailAsync(scenario.Verification(id), AgentFailureReason.BackupMissing);
        await RetryAndVerifyAsync(scenario, id);
    }

    private static async Task KillMemberAsync(BackupScenario scenario, TransferHold hold, string id, bool killLeader)
    {
        var leader = await scenario.Cluster.WaitForLeaderAsync();
        var members = scenario.Cluster.Members.OrderBy(member => member == leader).ToList();
        var victim = killLeader ? leader : members[0];
        var backup = scenario.SucceedAsync(scenario.Backup(id) with { Members = BackupScenario.Access(members) });
        using (hold)
        {
            await hold.Reached.WaitAsync(UploadTimeout);
            await victim.Process!.DisposeAsync();
            scenario.Cluster.Restart(victim);
        }

        await backup;
        await RetryAndVerifyAsync(scenario, id);
        await scenario.Cluster.WaitUntilReadyAsync();
    }

    private static async Task RetryAndVerifyAsync(BackupScenario scenario, string id)
    {
        await scenario.BackUpAsync(id);
        Assert.Single(await scenario.ListAsync($"full/{id}/"), ObjectNames.IsManifest);
        await scenario.SucceedAsync(scenario.Verification(id));
    }
}
