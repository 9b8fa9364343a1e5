// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Tests.BackgroundTasks;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>A member that has started and cannot catch up stays useful for a recovery, and gives no client additional access.</summary>
public sealed class SurvivorTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_survivor_serves_reads_and_snapshots_of_its_committed_writes_but_no_watch()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        var leader = await cluster.WaitForLeaderAsync();
        var client = new BulkClient(cluster.GetChannel(leader));
        await client.FillAsync("k/", 5_000, valueBytes: 10);
        await Task.WhenAll(cluster.Members.Except([leader]).Select(member => member.Process!.KillAsync()));
        await Assert.ThrowsAsync<RpcException>(() => client.FillAsync("k/uncommitted", 1, valueBytes: 10));
        await leader.Process!.KillAsync();

        using var survivor = await RestartedMember.StartAsync(cluster, leader);
        await survivor.WaitUntilItGivesUpAsync();

        Assert.Equal(0, await survivor.CountAsync("k/uncommitted"));
        Assert.Equal(5_000, await survivor.CountAsync("k/"));
        Assert.InRange(await survivor.SaveSnapshotAsync(), 5_000, int.MaxValue);
        Assert.Equal(3, (await new Cluster.ClusterClient(survivor.Channel).MemberListAsync(new(), cancellationToken: Stop)).Members.Count);
        Assert.False(await survivor.ProbeAsync("/readyz"));
        var refusal = await Assert.ThrowsAsync<RpcException>(() => survivor.WatchAsync());
        Assert.Contains(RestartedMember.NotCaughtUp, refusal.Status.Detail, StringComparison.Ordinal);

        cluster.Members.Except([leader]).ToList().ForEach(cluster.Restart);
        await cluster.WaitUntilReadyAsync();
        Assert.True((await survivor.WatchAsync()).Created);
    }

    [Fact]
    public async Task A_survivor_whose_last_entry_enables_authentication_refuses_and_names_the_salvage()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3, "--bcrypt-cost=4");
        var leader = await cluster.WaitForLeaderAsync();
        await new BulkClient(cluster.GetChannel(leader)).FillAsync("secret", 1, valueBytes: 10);
        await RestartedMember.EnableAuthenticationAsync(cluster.GetChannel(leader));
        await Task.WhenAll(cluster.Members.Select(member => member.Process!.KillAsync()));

        using var survivor = await RestartedMember.StartAsync(cluster, leader);
        await survivor.WaitUntilItGivesUpAsync();

        var read = await Assert.ThrowsAsync<RpcException>(() => survivor.CountAsync("secret"));
        var snapshot = await Assert.ThrowsAsync<RpcException>(survivor.SaveSnapshotAsync);
        Assert.Equal((StatusCode.Unavailable, StatusCode.FailedPrecondition), (read.StatusCode, snapshot.StatusCode));
        Assert.All([read, snapshot], refusal => Assert.Contains("snapshot salvage", refusal.Status.Detail, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Needs", "programs")]
    public Task A_full_member_that_has_missed_little_catches_up_and_serves_reads() => RestartOnFullVolumeAsync(
        miss: other => new BulkClient(other).FillAsync("new/", 1, valueBytes: 900_000),
        check: async full => Assert.Equal((10, 1), (await full.CountAsync("old/"), await full.CountAsync("new/"))));

    [Fact]
    [Trait("Needs", "programs")]
    public Task A_full_member_whose_log_lacks_the_change_of_access_serves_no_stranger() => RestartOnFullVolumeAsync(
        miss: async other =>
        {
            await new BulkClient(other).FillAsync("new/", 60, valueBytes: 900_000);
            await RestartedMember.EnableAuthenticationAsync(other);
        },
        check: async full =>
        {
            await full.WaitUntilItGivesUpAsync();
            var refusal = await Assert.ThrowsAsync<RpcException>(() => full.CountAsync("old/"));
            Assert.Contains("cannot check permissions", refusal.Status.Detail, StringComparison.Ordinal);
        });

    [Fact]
    public async Task A_new_member_that_has_received_nothing_is_no_survivor()
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft, size: 2);
        var member = cluster.Members[0];
        cluster.Start(member, "await");
        var request = new InitializeRequest { ClusterId = 7, MemberId = 1 };
        request.Members.Add(new Member { ID = 1, PeerURLs = { member.PeerUrl } });
        request.Members.Add(new Member { ID = 2, PeerURLs = { cluster.Members[1].PeerUrl } });
        await LocalCluster.WaitUntilAsync("the member has its identity", member, async () =>
            await new Bootstrap.BootstrapClient(cluster.GetPeerChannel(member)).InitializeAsync(request) is not null);
        using var joining = new RestartedMember(member);

        // Three request timeouts outlast the time after which a survivor serves.
        for (var attempt = 0; attempt < 3; attempt++)
        {
            var refusal = await Assert.ThrowsAsync<RpcException>(() => joining.CountAsync("k/"));
            Assert.Contains(RestartedMember.NotCaughtUp, refusal.Status.Detail, StringComparison.Ordinal);
        }
    }

    /// <param name="miss">Writes to another member while the first one is down.</param>
    /// <param name="check">Runs after its restart. It must catch up when its space returns afterwards.</param>
    private static async Task RestartOnFullVolumeAsync(Func<ChannelBase, Task> miss, Func<RestartedMember, Task> check)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "mounting a file system needs root");
        await using var cluster = new LocalCluster(ServerProgram.Raft, size: 3);
        var (full, folder) = (cluster.Members[0], cluster.Members[0].DataDirectory);
        await FreeSpaceGuideTests.ShellAsync($"mkdir -p '{folder}'; mount -t tmpfs -o size=256m,mode=700 tmpfs '{folder}'");
        try
        {
            cluster.StartAll();
            await cluster.WaitForLatestVersionAsync();
            await new BulkClient(cluster.GetChannel(full)).FillAsync("old/", 10, valueBytes: 10);
            await full.Process!.TerminateAsync();
            await miss(cluster.GetChannel(cluster.Members[1]));
            var fillerBytes = new DriveInfo(folder).AvailableFreeSpace - (512 << 10);
            await FreeSpaceGuideTests.ShellAsync($"fallocate -l {fillerBytes} '{folder}/filler'");

            using var restarted = await RestartedMember.StartAsync(cluster, full);
            await check(restarted);

            File.Delete($"{folder}/filler");
            await cluster.WaitUntilReadyAsync(full);
        }
        finally
        {
            await FreeSpaceGuideTests.ShellAsync($"umount --lazy '{folder}'");
        }
    }
}
