// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Tests.Harness;
using Raft.Processes;
using Raft.Protocol.V1;

namespace Raft.Agent.Tests.Releases;

/// <summary>Stores and sources of the last release, which has no identities.</summary>
[Trait("Needs", "releases")]
public sealed class ReleasedHistoryTests : IAsyncLifetime
{
    private static readonly Release Last = new(Release.Tenth);

    private readonly DirectoryInfo _store = Directory.CreateTempSubdirectory("raft-history-tests-");
    private PlainMachine _machine = null!;

    public async ValueTask InitializeAsync()
    {
        _machine = new(Last.Server, Last.FindProgram("Agent"), _store.FullName);
        await _machine.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _machine.DisposeAsync();
        _store.Delete(recursive: true);
    }

    [Fact]
    public async Task A_second_folder_continues_across_the_upgrade_without_a_gap()
    {
        await _machine.WriteAsync("abandoned");
        var first = await _machine.BackUpAsync();
        await _machine.StopAsync();
        Directory.Delete(_machine.Member.DataDirectory, recursive: true);
        await _machine.StartAsync();
        await using (await _machine.ArchiveAsync())
        {
            await _machine.WriteAsync("before");
            await _machine.AwaitArchiveAsync();
        }

        await _machine.WriteAsync("between");
        var between = DateTimeOffset.UtcNow;
        await UpgradeAsync();
        await using (await _machine.ArchiveAsync())
        {
            await _machine.WriteAsync("after");
            await _machine.AwaitArchiveAsync();
        }

        var listed = await _machine.ListAsync();
        Assert.Equal([$"{first}.2", $"{first}"], listed.Select(static history => (string?)history!["cluster"]));
        Assert.Single(listed[0]!["restorable"]!.AsArray());
        Assert.Equal("between", await RestoreAsync($"--cluster={first}.2", $"--to={between:O}"));
        Assert.Equal("after", await RestoreAsync($"--cluster={first}.2"));
        Assert.Equal("abandoned", await RestoreAsync($"--cluster={first}"));
    }

    [Fact]
    public async Task The_latest_of_its_restored_clusters_needs_no_ID()
    {
        await _machine.WriteAsync("first");
        await _machine.BackUpAsync();
        await _machine.RestoreFromStoreAsync();
        await _machine.WriteAsync("second");
        await _machine.BackUpAsync();
        await UpgradeAsync();

        Assert.Equal("second", await RestoreAsync());
    }

    [Fact]
    public async Task A_standby_does_not_take_the_second_restore_of_such_a_source_for_a_raise()
    {
        var file = _machine.CreatePath();
        await _machine.WriteAsync("saved");
        await _machine.BackUpAsync();
        await _machine.RunAsync(["restore", file]);
        await _machine.RestoreAsync(file);
        await using var standby = new LocalStandby(ServerProgram.Raft, size: 1, AgentProcess.ProgramPath);
        await standby.StartMembersAsync();
        await standby.StartAgentAsync(_machine.Cluster.Endpoints);
        await standby.Cluster.WaitUntilReadyAsync();
        var client = new Standby.StandbyClient(standby.Cluster.GetChannel(standby.Cluster.Members[0]));
        var discarded = await _machine.WriteAsync("discarded");
        await Until.TrueAsync("the standby has the write", async () => (await client.StatusAsync(new())).Header.Revision == discarded);

        await _machine.RestoreAsync(file);

        await Until.TrueAsync("the standby has diverged", async () => (await client.StatusAsync(new())).State.Divergence.Length > 0);
        Assert.Equal(discarded, (await client.StatusAsync(new())).Header.Revision);
    }

    private async Task UpgradeAsync()
    {
        await _machine.Cluster.WaitForLatestVersionAsync();
        await _machine.Member.Process!.TerminateAsync();
        (_machine.Cluster.Program, _machine.Agent) = (ServerProgram.Raft, AgentProcess.ProgramPath);
        await _machine.StartAsync();
    }

    private async Task<string> RestoreAsync(params string[] flags)
    {
        await _machine.RestoreFromStoreAsync(flags);
        return await _machine.ReadAsync();
    }
}
