// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;

namespace Raft.Agent.Tests.Backups;

/// <summary>A lifecycle rule has moved objects to an archive tier.</summary>
public sealed class ColdStorageTests
{
    [Fact]
    public async Task An_old_backup_in_cold_storage_is_kept_and_stops_no_other_work()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.BackUpAsync("old");
        await FreezeAsync(scenario, "full/old/");

        var newest = await scenario.BackUpAsync("new");
        await scenario.SucceedAsync(scenario.Verification("new"));
        var retention = await scenario.SucceedAsync(scenario.Retention(new(Last: 1)) with { KnownBackupIds = ["old"] });
        var probe = await scenario.SucceedAsync(new ProbeTask(scenario.Store, scenario.Location.Namespace));

        Assert.Equal(newest.Revision, (await scenario.RestoreAsync(BackupScenario.Newest())).Revision);
        Assert.Equal(scenario.Cold.Order(), await scenario.ListAsync("full/old/"));
        Assert.Empty(retention.Retention!.AbsentBackupIds);
        Assert.Null(Assert.Single(probe.Contents!.Clusters).Problem);
    }

    [Theory]
    [InlineData("full/new/")]
    [InlineData($"full/new/{ObjectNames.DataPrefix}")]
    public async Task A_restore_that_needs_a_backup_in_cold_storage_fails_until_it_is_retrieved(string prefix)
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.BackUpAsync("old");
        await scenario.Writers.WaitForWritesAsync();
        var newest = await scenario.BackUpAsync("new");
        scenario.Cold.UnionWith(await scenario.ListAsync(prefix));
        await using var destination = await RestoreDestination.StartAsync();

        await scenario.FailAsync(destination.CreateTask(scenario.Store, BackupScenario.Newest()), AgentFailureReason.ColdStorage);
        await scenario.FailAsync(scenario.Verification("new"), AgentFailureReason.ColdStorage);

        scenario.Cold.Clear();
        Assert.Equal(newest.Revision, (await scenario.RestoreAsync(BackupScenario.Newest(), destination)).Revision);
    }

    [Fact]
    public async Task A_log_in_cold_storage_does_not_count_as_damaged()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var archiver = scenario.StartArchiver();
        await scenario.WaitUntilArchivedAsync(archiver);
        await scenario.BackUpAsync("old");
        await scenario.Writers.WaitForWritesAsync();
        await scenario.WaitUntilArchivedAsync(archiver);
        scenario.Cold.UnionWith((await scenario.ListAsync("log/")).Where(static name => SegmentName.TryParse(name) is not null));
        await scenario.Writers.WaitForWritesAsync();
        await scenario.BackUpAsync("new");

        Assert.Null((await scenario.SucceedAsync(scenario.Verification("new"))).Verification!.LogDamage);
        await scenario.FailAsync(scenario.Verification("old"), AgentFailureReason.ColdStorage);
    }

    private static async Task FreezeAsync(BackupScenario scenario, string prefix)
    {
        scenario.Cold.UnionWith(await scenario.ListAsync(prefix));
        foreach (var name in scenario.Cold)
            File.SetLastWriteTimeUtc(scenario.GetPath(name), DateTime.UtcNow.AddDays(-90));
    }
}
