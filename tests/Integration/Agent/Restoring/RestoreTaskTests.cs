// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Layout;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Restoring;

public sealed class RestoreTaskTests
{
    [Fact]
    [Trait("Duration", "slow")]
    [Trait("Scenario", "R1")]
    public async Task Killing_the_agent_or_the_member_during_a_restore_results_in_one_complete_cluster()
    {
        const int PartBytes = 512 * 1024;
        await using var scenario = await BackupScenario.StartAsync();
        await using var destination = await RestoreDestination.StartAsync();
        await using var archiver = scenario.StartArchiver();
        await scenario.PutAsync("in the snapshot", PartBytes);
        await scenario.BackUpAsync("first");
        for (var number = 0; number < 4; number++)
        {
            await scenario.PutAsync($"in the log/{number}", PartBytes / 4);
            await scenario.WaitUntilArchivedAsync(archiver);
        }

        var task = destination.CreateTask(scenario.Store, BackupScenario.Newest());

        // With LONG=1, the test interrupts each chunk of the snapshot and each of the large entries.
        for (var bytes = 1024; bytes <= (2 * PartBytes) + 1024; bytes += ScenarioSize.Select(2 * PartBytes, 64 * 1024))
        {
            await InterruptAsync(bytes, agent => agent.Process.KillAsync());
            await InterruptAsync(bytes, _ => destination.KillAndRestartAsync());
        }

        var restored = await scenario.RestoreAsync(task.Origin, destination);
        await destination.KillAndRestartAsync();

        Assert.Null((await scenario.SucceedAsync(task)).Restore);
        await scenario.FailAsync(task with { ClusterId = 2 }, AgentFailureReason.MemberRejected);
        await scenario.AssertRestoredAsync(destination, restored.Revision);

        async Task InterruptAsync(int bytes, Func<AgentProcess, Task> kill)
        {
            using var relay = new StallingRelay();
            await using var agent = new AgentProcess(task with { Member = new([new("relay", relay.Url)]) });
            await relay.ForwardAsync(new Uri(destination.Member.PeerUrl).Port, bytes);
            await kill(agent);
            relay.Dispose();
            Assert.Contains(await agent.Process.WaitForExitAsync(), new[] { 137, AgentExitCodes.TemporaryFailure });
            await destination.AssertUninitializedAsync();
        }
    }

    [Fact]
    [Trait("Scenario", "R2")]
    public async Task Restore_rejects_a_newer_format_without_falling_back_to_an_older_backup()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var destination = await RestoreDestination.StartAsync();
        await scenario.BackUpAsync("old");
        using var repository = scenario.OpenRepository();
        var name = $"{scenario.Location}/full/new/manifest.json";
        var future = new StoredDocument { FormatVersion = ObjectFormat.Version + 1, OldestReader = "9.0.0" };
        await repository.Store.PutAsync(name, await repository.SealAsync(name, future, default), default);

        await using var agent = new AgentProcess(destination.CreateTask(scenario.Store, BackupScenario.Newest()));
        var result = await agent.WaitForResultAsync();

        Assert.Equal((AgentFailureReason.VersionTooNew, 65), (result.Failure?.Reason, agent.Process.ExitCode));
        await scenario.FailAsync(destination.CreateTask(scenario.Store, scenario.Named("new")), AgentFailureReason.VersionTooNew, "9.0.0");
        await destination.AssertUninitializedAsync();
    }

    [Fact]
    public async Task A_restore_must_name_the_cluster_if_the_store_contains_several()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var destination = await RestoreDestination.StartAsync();
        await scenario.BackUpAsync("first");
        using var repository = scenario.OpenRepository();
        var other = SampleBackups.Create(1, DateTimeOffset.UtcNow);
        await new BackupFolder(repository, other.Location).PublishAsync(other.Manifest, default);
        var origin = new RestoreOrigin.NewestBackup(RecoveryPoint.Latest, Name: "sample");

        await scenario.FailAsync(destination.CreateTask(scenario.Store, origin), AgentFailureReason.InvalidTask, $"{scenario.Location}");
        await scenario.RestoreAsync(origin with { ClusterId = scenario.Location.ClusterId }, destination);
    }

    [Fact]
    public async Task Imports_an_etcd_snapshot_file()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var destination = await RestoreDestination.StartAsync();
        var started = DateTimeOffset.UtcNow;
        using var call = new Maintenance.MaintenanceClient(scenario.Channel).Snapshot(new());
        await foreach (var response in call.ResponseStream.ReadAllAsync())
            await File.AppendAllBytesAsync(scenario.GetPath("etcd.db"), response.Blob.Memory);

        var missing = destination.CreateTask(scenario.Store, new RestoreOrigin.EtcdSnapshot("other.db"));
        await scenario.FailAsync(missing, AgentFailureReason.BackupMissing, "other.db");
        var restored = await scenario.RestoreAsync(new RestoreOrigin.EtcdSnapshot("etcd.db"), destination);

        Assert.InRange(scenario.Writers.GetRevisionBefore(started), 1, restored.Revision);
    }
}
