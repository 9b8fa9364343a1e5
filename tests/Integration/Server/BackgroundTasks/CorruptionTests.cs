// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue.Ports;
using Raft.Protocol.Etcd;
using Raft.Storage;
using Raft.Storage.Ordered;

namespace Raft.Server.Tests.BackgroundTasks;

/// <summary>Verifies that the corruption check detects a member whose store was changed on disk.</summary>
public sealed class CorruptionTests
{
    /// <summary>Makes the server flush its store early, so that a restart does not replay the entries that the test wrote.</summary>
    private const string FlushEarly = "--snapshot-count=20";

    [Fact]
    public async Task A_corrupt_member_does_not_start()
    {
        await using var cluster = await FilledAsync("--corrupt-check-time=0");
        var corrupt = await FollowerAsync(cluster);
        await corrupt.Process!.TerminateAsync();
        await CorruptAsync(corrupt);

        cluster.Start(corrupt);

        Assert.Equal(ServerCommand.DataDamaged, await corrupt.Process.WaitForExitAsync());
        Assert.Contains("differs from that of other members", corrupt.Process.Output, StringComparison.Ordinal);
        Assert.Contains("etcdctl member remove", corrupt.Process.Output, StringComparison.Ordinal);
        // The healthy members keep accepting writes.
        await KvOf(cluster, await cluster.WaitForLeaderAsync()).PutAsync(Put("after"));
    }

    [Fact]
    public async Task An_intact_member_starts_and_warns_about_corrupt_peers()
    {
        await using var cluster = await FilledAsync("--corrupt-check-time=0");
        var corrupt = await FollowerAsync(cluster);
        await corrupt.Process!.TerminateAsync();
        await CorruptAsync(corrupt);
        cluster.Start(corrupt, options: "--initial-corrupt-check=false");
        await cluster.WaitUntilReadyAsync(corrupt);
        var intact = cluster.Members.First(member => member != corrupt);
        await intact.Process!.TerminateAsync();

        cluster.Start(intact);

        await cluster.WaitUntilReadyAsync(intact);
        Assert.Contains(
            "This member's data matches the majority, but some peers may be corrupt", intact.Process.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task The_initial_corruption_check_does_not_block_a_full_cluster_restart()
    {
        await using var cluster = await FilledAsync();
        await Task.WhenAll(cluster.Members.Select(member => member.Process!.TerminateAsync()));

        cluster.StartAll();

        await Task.WhenAll(cluster.Members.Select(cluster.WaitUntilReadyAsync));
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task The_initial_corruption_check_skips_a_store_that_is_too_large_to_hash_in_time()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var member = cluster.Members[0];
        var large = ByteString.CopyFrom(System.Security.Cryptography.RandomNumberGenerator.GetBytes(1 << 20));
        for (var key = 0; key < 1200; key++)
            await KvOf(cluster, member).PutAsync(new() { Key = ByteString.CopyFromUtf8($"{key:D4}"), Value = large });
        await MaintenanceOf(cluster, member).DefragmentAsync(new());
        await member.Process!.TerminateAsync();

        cluster.Start(member);

        await cluster.WaitUntilReadyAsync(member);
        await Until.TrueAsync("the check is skipped", () => member.Process.Output.Contains("Skipped the initial corruption check"));
    }

    [Fact]
    public async Task Detects_a_corrupt_member_and_stops_all_writes()
    {
        await using var cluster = await FilledAsync("--corrupt-check-time=1s");
        var corrupt = await FollowerAsync(cluster);
        var id = (await MaintenanceOf(cluster, corrupt).StatusAsync(new())).Header.MemberId;
        await corrupt.Process!.TerminateAsync();
        await CorruptAsync(corrupt);

        // Do not wait for readiness: if its peers detect the corruption first, this member never becomes ready.
        cluster.Start(corrupt, options: "--initial-corrupt-check=false");

        var maintenance = MaintenanceOf(cluster, corrupt);
        await LocalCluster.WaitUntilAsync("the alarm is raised", corrupt, async () =>
            (await maintenance.AlarmAsync(new())).Alarms.Contains(new AlarmMember { MemberID = id, Alarm = AlarmType.Corrupt }));
        Assert.Single((await maintenance.AlarmAsync(new())).Alarms);
        var rejection = await Assert.ThrowsAsync<RpcException>(() => KvOf(cluster, corrupt).PutAsync(Put("after")).ResponseAsync);
        Assert.Equal((StatusCode.DataLoss, "etcdserver: corrupt cluster"), (rejection.StatusCode, rejection.Status.Detail));
        // Find the member that detected the corruption while it was the leader.
        var finder = cluster.Members
            .First(member => member.Process!.Output.Contains($"Detected data corruption on member {id:x};", StringComparison.Ordinal));
        using var http = new HttpClient();
        var metrics = await http.GetStringAsync(finder.MetricsUrl + "/metrics", TestContext.Current.CancellationToken);
        Assert.Matches(@"\nraft_server_corrupt_alarms 1\n", metrics);
        Assert.DoesNotMatch(@"\nraft_server_corruption_found_total 0\n", metrics);
    }

    [Fact]
    public async Task Does_not_report_corruption_during_writes_and_compactions()
    {
        await using var cluster = await FilledAsync("--corrupt-check-time=1s");
        var leader = await cluster.WaitForLeaderAsync();
        var (kv, written) = (KvOf(cluster, leader), 0);
        await LocalCluster.WaitUntilAsync("three checks have completed", leader, async () =>
        {
            for (var i = 0; i < 50; i++)
            {
                var revision = (await kv.PutAsync(Put($"key{written++ % 7}"))).Header.Revision;
                if (i == 49)
                {
                    await kv.CompactAsync(new() { Revision = revision - 5 });
                }
            }

            return (await Scrape.ReadAsync(leader.MetricsUrl))["raft_server_corruption_checks_total"] >= 3;
        });

        Assert.Empty((await MaintenanceOf(cluster, leader).AlarmAsync(new())).Alarms);
    }

    // The length of the suffix that follows a stored key-value pair; see KeyLayout.
    private const int BytesAfterPair = 5;

    private static async Task<LocalCluster> FilledAsync(params string[] further)
    {
        var cluster = await LocalCluster.StartAsync(3, [FlushEarly, .. further]);
        var kv = KvOf(cluster, await cluster.WaitForLeaderAsync());
        for (var i = 0; i < 100; i++)
        {
            await kv.PutAsync(Put($"key{i}"));
        }

        return cluster;
    }

    private static async Task<LocalMember> FollowerAsync(LocalCluster cluster)
    {
        var leader = await cluster.WaitForLeaderAsync();
        return cluster.Members.First(member => member != leader);
    }

    /// <summary>Changes a value in the store of a stopped member. The storage checksums remain valid.</summary>
    private static async Task CorruptAsync(LocalMember member)
    {
        using var directory = DataDirectory.Open(member.DataDirectory);
        using var store = directory.OpenStore(new StoreOptions());
        var key = "kkey0"u8.ToArray();
        var version = store.Get(key) ?? throw new InvalidOperationException("Nothing was flushed.");
        var pair = Protocol.Etcd.KeyValue.Parser.ParseFrom(version, 0, version.Length - BytesAfterPair);
        pair.Value = ByteString.CopyFromUtf8("lie");
        var batch = new OrderedBatch();
        batch.Put(key, (byte[])[.. pair.ToByteArray(), .. version[^BytesAfterPair..]]);
        store.Write(batch);
        await store.FlushAsync();
    }

    private static PutRequest Put(string key) => new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8("value") };

    private static KV.KVClient KvOf(LocalCluster cluster, LocalMember member) => new(cluster.GetChannel(member));

    private static Maintenance.MaintenanceClient MaintenanceOf(LocalCluster cluster, LocalMember member) => new(cluster.GetChannel(member));
}
