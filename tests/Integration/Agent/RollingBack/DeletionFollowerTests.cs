// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Members;
using Raft.Agent.RollingBack;
using Raft.Agent.Tests.Harness;
using Raft.Client;
using Raft.Processes;

namespace Raft.Agent.Tests.RollingBack;

/// <summary>Tests what can happen between two batches of a rollback, while its watch stays open.</summary>
public sealed class DeletionFollowerTests : IAsyncLifetime
{
    private BackupScenario _scenario = null!;
    private TcpRelay _relay = null!;
    private ClusterClient _members = null!;
    private ScratchTables _tables = null!;
    private DeletionFollower _follower = null!;

    public async ValueTask InitializeAsync()
    {
        var stop = TestContext.Current.CancellationToken;
        _scenario = await BackupScenario.StartAsync();
        await _scenario.Writers.StopAsync();
        _relay = new(_scenario.Cluster.Members[0].ClientPort);
        var task = (await _scenario.RequestAsync(revision: 1)).Through(_relay);
        _members = task.Members.OpenAll();
        _tables = new(Path.Combine(task.ScratchDirectory, "follower"));
        _follower = new(new(_members, task, stop), _tables, stop) { Covered = task.RequestedRevision!.Value };

        await CreateAndDeleteAsync("/app/first");
        await _follower.CatchUpAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _follower.DisposeAsync();
        _tables.Dispose();
        _members.Dispose();
        await _relay.DisposeAsync();
        await _scenario.DisposeAsync();
    }

    [Fact]
    public async Task Finds_each_deletion_at_once_through_one_watch()
    {
        for (var number = 0; number < 50; number++)
        {
            var deleted = await CreateAndDeleteAsync($"/app/{number}");
            await _follower.CatchUpAsync();
            Assert.Equal(deleted, FindDeletion($"/app/{number}"));
        }

        Assert.Equal(2, _relay.Connections.Count());
    }

    [Fact]
    public async Task Finds_a_deletion_that_was_compacted_while_the_watch_was_open()
    {
        var deleted = await CreateAndDeleteAsync("/app/a");
        await _scenario.CompactAsync();

        await _follower.CatchUpAsync();

        Assert.Equal(deleted, FindDeletion("/app/a"));
    }

    [Fact]
    public async Task Finds_a_deletion_that_happened_while_the_member_had_no_watch()
    {
        await RestartMemberAsync();
        var deleted = await CreateAndDeleteAsync("/app/a");

        await _follower.CatchUpAsync();

        Assert.Equal(deleted, FindDeletion("/app/a"));
    }

    [Fact]
    public async Task Fails_after_a_compacted_gap_until_the_archive_has_covered_it()
    {
        await RestartMemberAsync();
        await CreateAndDeleteAsync("/app/missed");
        await _scenario.CompactAsync();
        Assert.False(await _follower.TryCatchUpAsync());
        Assert.False(await _follower.TryCatchUpAsync());

        _follower.Covered = await _scenario.GetRevisionAsync();
        var deleted = await CreateAndDeleteAsync("/app/a");
        await _follower.CatchUpAsync();

        Assert.Equal(deleted, FindDeletion("/app/a"));
    }

    private long? FindDeletion(string key) => _tables.FindChange(RollbackScenario.Bytes(key).Span)?.Revision;

    private async Task<long> CreateAndDeleteAsync(string key)
    {
        await _scenario.WriteAsync(key, "brief");
        return await _scenario.DeleteAsync(key);
    }

    private async Task RestartMemberAsync()
    {
        var member = _scenario.Cluster.Members[0];
        await member.Process!.KillAsync();
        _scenario.Cluster.Restart(member);
        await LocalCluster.WaitUntilAsync("the member serves reads", member, async () => await _scenario.CountAsync() == 0);
    }
}
