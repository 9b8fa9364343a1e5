// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Server.Tests.BackgroundTasks;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>A member that starts on a full volume can be repaired, and gives no client additional access.</summary>
[Trait("Needs", "programs")]
public sealed class StuckMemberTests : IAsyncLifetime
{
    private readonly LocalCluster _cluster = new(ServerProgram.Raft.With("--bcrypt-cost=4"), size: 3);
    private readonly List<LocalMember> _mounted = [];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private LocalMember Full => _cluster.Members[0];

    private ChannelBase Other => _cluster.GetChannel(_cluster.Members[1]);

    public async ValueTask InitializeAsync()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "mounting a file system needs root");
        foreach (var member in _cluster.Members)
        {
            var folder = member.DataDirectory;
            await FreeSpaceGuideTests.ShellAsync($"mkdir -p '{folder}'; mount -t tmpfs -o size=256m,mode=700 tmpfs '{folder}'");
            _mounted.Add(member);
        }

        _cluster.StartAll();
        await _cluster.WaitForLatestVersionAsync();
        await new BulkClient(_cluster.GetChannel(Full)).FillAsync("old/", 10, valueBytes: 10);
        await Full.Process!.TerminateAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in _mounted)
            await FreeSpaceGuideTests.ShellAsync($"umount --lazy '{member.DataDirectory}'");
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_full_member_that_has_missed_little_catches_up_and_serves_reads()
    {
        await new BulkClient(Other).FillAsync("new/", 1, valueBytes: 900_000);

        using var full = await StartOnFullVolumeAsync(Full);

        Assert.Equal((10, 1), (await full.CountAsync("old/"), await full.CountAsync("new/")));
        await FreeVolumeAsync(Full);
    }

    [Fact]
    public async Task A_full_member_whose_log_lacks_the_change_of_access_serves_no_stranger()
    {
        await new BulkClient(Other).FillAsync("new/", 60, valueBytes: 900_000);
        await RestartedMember.EnableAuthenticationAsync(Other);

        using var full = await StartOnFullVolumeAsync(Full);
        using var client = await RawHttp2Client.ConnectAsync(Full.ClientUrl);
        await full.WaitUntilItGivesUpAsync();

        Assert.Equal(RawHttp2Client.FrameType.Settings, (await client.ReadAsync())?.Type);
        await AssertServesNoDataAsync(full);
        await FreeVolumeAsync(Full);
    }

    [Fact]
    public async Task A_full_member_that_reaches_no_leader_can_be_defragmented_but_serves_no_data()
    {
        await RestartedMember.EnableAuthenticationAsync(Other);
        await Task.WhenAll(_cluster.Members[1..].Select(member => member.Process!.KillAsync()));

        using var full = await StartOnFullVolumeAsync(Full, freeBytes: 32 << 20);
        await full.WaitUntilItGivesUpAsync();

        await AssertServesNoDataAsync(full);
        await full.Maintenance.DefragmentAsync(new(), cancellationToken: Stop);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_cluster_whose_volumes_are_all_full_is_repaired_after_all_members_have_restarted()
    {
        _cluster.Restart(Full);
        await new BulkClient(Other).FillAsync("large/", 40, valueBytes: 1_000_000);
        await _cluster.WaitUntilReadyAsync();
        await Task.WhenAll(_cluster.Members.Select(member => member.Process!.TerminateAsync()));
        foreach (var member in _cluster.Members)
            (await StartOnFullVolumeAsync(member, freeBytes: 56 << 20)).Dispose();
        await _cluster.WaitUntilReadyAsync();
        using var restarted = new RestartedMember(Full);
        var client = new BulkClient(restarted.Channel);
        await Assert.ThrowsAsync<RpcException>(() => client.FillAsync("more/", 1, valueBytes: 10));

        var deleted = await client.DeleteAsync("large/");
        await client.Kv.CompactAsync(new() { Revision = deleted.Header.Revision, Physical = true }, cancellationToken: Stop);
        foreach (var member in _cluster.Members)
            await new Maintenance.MaintenanceClient(_cluster.GetChannel(member)).DefragmentAsync(new(), cancellationToken: Stop);

        await LocalCluster.WaitUntilAsync("puts work again", Full, async () => await client.FillAsync("more/", 1, valueBytes: 10) > 0);
    }

    private static async Task AssertServesNoDataAsync(RestartedMember member)
    {
        var read = await Assert.ThrowsAsync<RpcException>(() => member.CountAsync("old/"));
        var snapshot = await Assert.ThrowsAsync<RpcException>(member.SaveSnapshotAsync);

        Assert.Equal((StatusCode.Unavailable, StatusCode.FailedPrecondition), (read.StatusCode, snapshot.StatusCode));
        Assert.All([read, snapshot], refusal => Assert.Contains("snapshot salvage", refusal.Status.Detail, StringComparison.Ordinal));
    }

    private async Task<RestartedMember> StartOnFullVolumeAsync(LocalMember member, long freeBytes = 512 << 10)
    {
        var fillerBytes = new DriveInfo(member.DataDirectory).AvailableFreeSpace - freeBytes;
        await FreeSpaceGuideTests.ShellAsync($"fallocate -l {fillerBytes} '{member.DataDirectory}/filler'");
        return await RestartedMember.StartAsync(_cluster, member);
    }

    private Task FreeVolumeAsync(LocalMember member)
    {
        File.Delete($"{member.DataDirectory}/filler");
        return _cluster.WaitUntilReadyAsync(member);
    }
}
