// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.BackgroundTasks;

/// <summary>Flips one bit in a store file of a running member.</summary>
public sealed class DamageTests : IAsyncDisposable
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("damaged");
    private static readonly ByteString Other = ByteString.CopyFromUtf8("intact");

    /// <summary>Too large for a file's dictionary, and incompressible, so its end appears once in the file.</summary>
    private static readonly ByteString Value = ByteString.CopyFrom([.. FreeSpaceGuideTests.Incompressible(80_000), .. "<marked>"u8]);


    private LocalCluster _cluster = null!;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_damaged_leader_resigns_and_exits_without_infecting_a_follower_that_needs_a_snapshot()
    {
        var leader = await StartAsync(3, "--snapshot-count=10", "--log-retention=0");
        var behind = _cluster.Members.First(member => member != leader);
        await behind.Process!.KillAsync();
        await Until.TrueAsync("the leader has dropped the follower's entries", async () =>
        {
            await Kv(leader).PutAsync(new() { Key = Other });
            return (await new Archive.ArchiveClient(_cluster.GetChannel(leader)).PositionAsync(new())).FirstIndex > 50;
        });
        await DamageAsync(leader);

        _cluster.Restart(behind);

        Assert.Equal(ServerCommand.DataDamaged, await leader.Process!.WaitForExitAsync());
        Assert.Equal(Value, (await Kv(behind).PutAsync(new() { Key = Key, PrevKv = true })).PrevKv.Value);
        Assert.Empty((await Maintenance(behind).AlarmAsync(new())).Alarms);
        _cluster.Restart(leader);
        Assert.Equal(ServerCommand.DataDamaged, await leader.Process.WaitForExitAsync()); // the operator waits for a repeated exit
    }

    [Fact]
    public async Task A_damaged_member_stays_while_the_cluster_needs_it()
    {
        var leader = await StartAsync(3);
        var (damaged, down) = (_cluster.Members.First(member => member != leader), _cluster.Members.Last(member => member != leader));
        await down.Process!.KillAsync();
        await DamageAsync(damaged);

        await AssertFailsAsync(StatusCode.Unavailable, Kv(damaged).RangeAsync(new() { Key = Key }).ResponseAsync);
        await Kv(leader).TxnAsync(new() { Success = { new RequestOp { RequestPut = new() { Key = Key, IgnoreValue = true } } } });
        await Until.TrueAsync("the member logs the remedy", () => damaged.Process!.Output.Contains("Start the members that are down"));
        await damaged.Process!.KillAsync();
        _cluster.Restart(damaged);
        await _cluster.WaitUntilReadyAsync(leader);
        await Kv(leader).PutAsync(new() { Key = Other });
        Assert.True(damaged.IsRunning);

        _cluster.Restart(down);
        Assert.Equal(ServerCommand.DataDamaged, await damaged.Process.WaitForExitAsync());
        await Kv(down).PutAsync(new() { Key = Other });
    }

    [Fact]
    public async Task A_member_that_meets_damage_in_its_replay_serves_its_intact_keys_but_no_watch()
    {
        var leader = await StartAsync(2);
        var damaged = _cluster.Members.First(member => member != leader);
        await Kv(leader).PutAsync(new() { Key = Other });
        await DamageAsync(damaged);
        await Kv(leader).TxnAsync(new() { Success = { new RequestOp { RequestPut = new() { Key = Key, IgnoreValue = true } } } });
        await damaged.Process!.KillAsync();

        using var restarted = await RestartedMember.StartAsync(_cluster, damaged);
        await restarted.WaitUntilItGivesUpAsync();

        Assert.Single((await restarted.Kv.RangeAsync(new() { Key = Other, Serializable = true })).Kvs);
        await AssertFailsAsync(StatusCode.Unavailable, restarted.WatchAsync());
        await AssertFailsAsync(StatusCode.Unavailable, restarted.Kv.PutAsync(new() { Key = Other }).ResponseAsync);
    }

    [Fact]
    public async Task A_follower_that_cannot_serve_asks_its_clients_to_reconnect_and_stays_reachable()
    {
        var leader = await StartAsync(2);
        var follower = _cluster.Members.First(member => member != leader);
        using var client = await RawHttp2Client.ConnectAsync(follower.ClientUrl);
        using var watch = new Watch.WatchClient(_cluster.GetChannel(follower)).Watch();
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Other } });
        Assert.True(await watch.ResponseStream.MoveNext());

        await DamageAsync(follower);
        await AssertFailsAsync(StatusCode.Unavailable, Kv(follower).RangeAsync(new() { Key = Key }).ResponseAsync);

        var (frame, _) = await client.ReadUntilAsync(0, RawHttp2Client.FrameType.GoAway).WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(RawHttp2Client.FrameType.GoAway, frame);
        Assert.NotEqual(0UL, (await Maintenance(follower).StatusAsync(new())).Leader);
        await Kv(leader).PutAsync(new() { Key = Other });
        Assert.True(await watch.ResponseStream.MoveNext()); // calls in flight continue
    }

    [Fact]
    public async Task A_follower_that_cannot_serve_says_so_and_ends_the_streams_that_require_a_leader()
    {
        var leader = await StartAsync(2);
        var follower = _cluster.Members.First(member => member != leader);
        using var watch = new Watch.WatchClient(_cluster.GetChannel(follower)).Watch(new Metadata { { "hasleader", "true" } });
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Other } });
        Assert.True(await watch.ResponseStream.MoveNext());

        await DamageAsync(follower);
        await AssertFailsAsync(StatusCode.Unavailable, Kv(follower).RangeAsync(new() { Key = Key }).ResponseAsync);

        var ended = await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext());
        Assert.Equal(Node.NodeError.NoLeader.Message, ended.Status.Detail);
        using var http = new HttpClient { BaseAddress = new(follower.MetricsUrl) };
        Assert.Contains(
            "raft_server_ailment{ailment=\"DamagedStore\"} 1", await http.GetStringAsync(new Uri("/metrics", UriKind.Relative)));
        using var status = new MemberStatus.MemberStatusClient(_cluster.GetChannel(leader)).Watch(new() { Once = true });
        Assert.Equal("DamagedStore", Assert.Single((await status.ResponseStream.ReadAllAsync().SingleAsync()).Ailments).Name);
        await Until.TrueAsync("the leader names the follower", () => leader.Process!.Output.Contains("is sick (DamagedStore)"));
    }

    [Fact]
    public async Task The_only_member_serves_what_it_can_but_provides_no_backup()
    {
        var member = await StartAsync(1);
        await DamageAsync(member);

        using var backup = new Archive.ArchiveClient(_cluster.GetChannel(member)).Snapshot(new());
        await AssertFailsAsync(StatusCode.Unavailable, backup.ResponseStream.MoveNext());
        using var export = Maintenance(member).Snapshot(new());
        await AssertFailsAsync(StatusCode.DataLoss, export.ResponseStream.ReadAllAsync().CountAsync().AsTask());
        Assert.Contains(Node.NodeError.Damaged.Message, (await Maintenance(member).StatusAsync(new())).Errors);
        await Kv(member).PutAsync(new() { Key = Other, Value = Other });
        await AssertFailsAsync(StatusCode.DataLoss, Kv(member).PutAsync(new() { Key = Key, IgnoreValue = true }).ResponseAsync);
        await AssertFailsAsync(StatusCode.Unavailable, Kv(member).PutAsync(new() { Key = Other }).ResponseAsync);

        Assert.Equal(Other, (await Kv(member).RangeAsync(new() { Key = Other, Serializable = true })).Kvs[0].Value);
        using var http = new HttpClient { BaseAddress = new(member.MetricsUrl) };
        foreach (var (path, passes) in new[] { ("/livez", true), ("/readyz/follows_leader", true), ("/health", false) })
            Assert.Equal(passes, (await http.GetAsync(new Uri(path, UriKind.Relative))).IsSuccessStatusCode);
    }

    [Fact]
    public async Task A_watch_that_needs_a_damaged_value_ends_so_that_its_client_resumes_elsewhere()
    {
        var member = await StartAsync(1);
        await DamageAsync(member);
        using var watch = new Watch.WatchClient(_cluster.GetChannel(member)).Watch();
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key, PrevKv = true } });
        Assert.True(await watch.ResponseStream.MoveNext());

        await Kv(member).DeleteRangeAsync(new() { Key = Key });

        await AssertFailsAsync(StatusCode.Unavailable, watch.ResponseStream.MoveNext());
        await Kv(member).PutAsync(new() { Key = Other });
    }

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public async Task A_list_that_meets_a_damaged_value_fails_so_that_its_client_retries_elsewhere(int intactKeys)
    {
        var member = await StartAsync(1);
        for (var key = 0; key < intactKeys; key++)
            await Kv(member).PutAsync(new() { Key = ByteString.CopyFromUtf8($"a/{key}"), Value = ByteString.CopyFrom(new byte[100_000]) });
        await DamageAsync(member);
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(member.ClientUrl, new() { MaxReceiveMessageSize = null });
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8("a"), RangeEnd = Other };

        await AssertFailsAsync(StatusCode.Unavailable, new KV.KVClient(channel).RangeAsync(request).ResponseAsync);

        // A retry gets the error without a message, which would exceed this client's limit.
        using var small = Grpc.Net.Client.GrpcChannel.ForAddress(member.ClientUrl, new() { MaxReceiveMessageSize = 1 });
        await AssertFailsAsync(StatusCode.Unavailable, new KV.KVClient(small).RangeAsync(request).ResponseAsync);
    }

    private static async Task AssertFailsAsync(StatusCode code, Task call)
    {
        var error = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal((code, true), (error.StatusCode, error.Status.Detail.Contains("damaged", StringComparison.Ordinal)));
    }

    /// <summary>Returns the leader of a cluster that keeps large values apart, where no cache hides their damage.</summary>
    private async Task<LocalMember> StartAsync(int size, params string[] options)
    {
        _cluster = await LocalCluster.StartAsync(size, options);
        var leader = await _cluster.WaitForLeaderAsync();
        await Kv(leader).PutAsync(new() { Key = Key, Value = Value });
        return leader;
    }

    private async Task DamageAsync(LocalMember member)
    {
        await Maintenance(member).DefragmentAsync(new());
        StoreFiles.Damage(member.DataDirectory, "<marked>"u8);
    }

    private KV.KVClient Kv(LocalMember member) => new(_cluster.GetChannel(member));

    private Maintenance.MaintenanceClient Maintenance(LocalMember member) => new(_cluster.GetChannel(member));
}
