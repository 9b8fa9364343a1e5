// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Releases;

/// <summary>Runs this server with the servers of the releases.</summary>
[Trait("Needs", "releases")]
public sealed class MixedVersionTests
{
    /// <summary>Each stopped member misses enough entries to need a snapshot, so that snapshots pass in both directions.</summary>
    private const string FrequentSnapshots = "--snapshot-count=3";

    private static readonly ServerProgram WithoutSpareLog = ServerProgram.Raft.With("--log-retention=0");

    /// <summary>Writes a missing fixture, which must then be checked in.</summary>
    [Theory]
    [InlineData(Release.First)]
    [InlineData(Release.Second)]
    [InlineData(Release.Third)]
    [InlineData(Release.Fourth)]
    [InlineData(Release.Fifth)]
    [InlineData(Release.Sixth)]
    [InlineData(Release.Seventh)]
    [InlineData(Release.Eighth)]
    [InlineData(Release.Ninth)]
    [InlineData(Release.Tenth)]
    public async Task Each_release_has_a_fixture(string commit)
    {
        var release = new Release(commit);
        var exists = File.Exists(release.Fixture);
        if (!exists)
            await FixtureWriter.WriteAsync(release);
        Assert.True(exists, $"{release.Fixture} was missing and has been written; check it in");
    }

    [Fact]
    public async Task Upgrades_and_rolls_back_until_the_version_rises()
    {
        var old = new Release(Release.Tenth).Server.With("--log-retention=0");
        await using var cluster = await LocalCluster.StartAsync(old.With(FrequentSnapshots), size: 3);
        await cluster.WaitForLatestVersionAsync();

        await RollAsync(cluster, WithoutSpareLog.With("--hold-cluster-version"), old, WithoutSpareLog);
        await cluster.WaitForLatestVersionAsync();

        var member = cluster.Members[0];
        await member.Process!.TerminateAsync();
        await ReplaceAsync(cluster, member, old);
        Assert.Equal(76, await member.Process.WaitForExitAsync());
    }

    [Fact]
    public async Task A_token_of_the_last_release_renews_through_the_upgrade_until_its_password_changes()
    {
        await using var cluster = await LocalCluster.StartAsync(new Release(Release.Tenth).Server, size: 3);
        await cluster.WaitForLatestVersionAsync();
        var channel = cluster.GetChannel(cluster.Members[0]);
        await SampleData.WriteAsync(channel, round: 1);
        var token = await SampleData.LogInAsync(channel);
        var lease = (await new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = 600 }, token)).ID;

        foreach (var member in cluster.Members)
        {
            await member.Process!.TerminateAsync();
            await ReplaceAsync(cluster, member, ServerProgram.Raft);
            await cluster.WaitUntilReadyAsync();
            Assert.All(await Task.WhenAll(cluster.Members.Select(RenewAsync)), ttl => Assert.Equal(600, ttl));
        }

        var (auth, root) = (new Auth.AuthClient(channel), await SampleData.LogInAsync(channel));
        await auth.UserChangePasswordAsync(new() { Name = "root", Password = "new" }, root);
        var refusal = await Assert.ThrowsAsync<RpcException>(() => RenewAsync(cluster.Members[0]));
        Assert.Equal(StatusCode.Unauthenticated, refusal.StatusCode);

        async Task<long> RenewAsync(LocalMember member)
        {
            using var call = new Lease.LeaseClient(cluster.GetChannel(member)).LeaseKeepAlive(token);
            await call.RequestStream.WriteAsync(new() { ID = lease });
            return (await call.ResponseStream.ReadAllAsync().FirstAsync()).TTL;
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Reads_on_old_and_new_members_see_all_acknowledged_writes_under_each_leader(int upgraded)
    {
        await using var cluster = await LocalCluster.StartAsync(new Release(Release.Tenth).Server, size: 3);
        await cluster.WaitForLatestVersionAsync();
        foreach (var member in cluster.Members.Take(upgraded))
        {
            await ReplaceAsync(cluster, member, ServerProgram.Raft);
            await cluster.WaitUntilReadyAsync();
        }

        var clients = cluster.Members.Select(member => new KV.KVClient(cluster.GetChannel(member))).ToList();
        foreach (var leader in cluster.Members)
        {
            var status = await new Maintenance.MaintenanceClient(cluster.GetChannel(leader)).StatusAsync(new());
            var previous = new Maintenance.MaintenanceClient(cluster.GetChannel(await cluster.WaitForLeaderAsync()));
            await previous.MoveLeaderAsync(new() { TargetID = status.Header.MemberId });
            Assert.Equal(leader, await cluster.WaitForLeaderAsync());

            await Parallel.ForAsync(0, 450, new ParallelOptions { MaxDegreeOfParallelism = 9 }, async (number, stop) =>
            {
                var (writer, reader) = (clients[number % 3], clients[number / 3 % 3]);
                var key = ByteString.CopyFromUtf8($"{number}");
                var put = await writer.PutAsync(new() { Key = key }, cancellationToken: stop);
                var read = await reader.RangeAsync(new() { Key = key }, cancellationToken: stop);
                Assert.Equal(put.Header.Revision, Assert.Single(read.Kvs).ModRevision);
            });
        }
    }

    [Fact]
    public async Task Old_and_new_members_keep_the_same_data_while_users_change_under_writes()
    {
        await using var cluster = await LocalCluster.StartAsync(new Release(Release.Tenth).Server, size: 3);
        await cluster.WaitForLatestVersionAsync();
        await SampleData.WriteAsync(cluster.GetChannel(cluster.Members[0]), round: 1);
        await cluster.Members[0].Process!.TerminateAsync();
        await ReplaceAsync(cluster, cluster.Members[0], ServerProgram.Raft.With("--hold-cluster-version"));
        await cluster.WaitUntilReadyAsync();
        var root = await SampleData.LogInAsync(cluster.GetChannel(cluster.Members[0]));

        await Parallel.ForAsync(0, 900, new ParallelOptions { MaxDegreeOfParallelism = 12 }, async (number, stop) =>
        {
            var channel = cluster.GetChannel(cluster.Members[number % 3]);
            Task call = number % 10 == 0
                ? new Auth.AuthClient(channel).RoleAddAsync(new() { Name = $"{number}" }, root, null, stop).ResponseAsync
                : new KV.KVClient(channel).PutAsync(new() { Key = ByteString.CopyFromUtf8($"{number}") }, root, null, stop).ResponseAsync;
            await call;
        });

        await AssertAllHaveAsync(cluster, await SampleData.DescribeAsync(cluster.GetChannel(cluster.Members[1])));
    }

    [Fact]
    public async Task Old_and_new_members_keep_equal_hashes_through_sweeps()
    {
        var (old, held) = (new Release(Release.Tenth).Server, ServerProgram.Raft.With("--hold-cluster-version"));
        await using var cluster = await LocalCluster.StartAsync(old, size: 3);
        await cluster.WaitForLatestVersionAsync();
        var member = cluster.Members[0];
        await RestartAsync(member, held);
        await SweepUnderLoadAsync(cluster);

        await RestartAsync(member, old);
        await SweepUnderLoadAsync(cluster);

        foreach (var next in cluster.Members)
            await RestartAsync(next, ServerProgram.Raft);
        await cluster.WaitForLatestVersionAsync();
        await SweepUnderLoadAsync(cluster);

        async Task RestartAsync(LocalMember restarted, ServerProgram program)
        {
            await ReplaceAsync(cluster, restarted, program);
            await cluster.WaitUntilReadyAsync();
        }
    }

    [Fact]
    public async Task Old_and_new_members_catch_up_from_the_spare_log_of_others()
    {
        var (old, current) = (new Release(Release.Tenth).Server, ServerProgram.Raft.With("--hold-cluster-version"));
        await using var cluster = await LocalCluster.StartAsync(old, size: 3);
        await cluster.WaitForLatestVersionAsync();
        await RollAsync(cluster, current);
        var (member, writer) = (cluster.Members[0], new KV.KVClient(cluster.GetChannel(cluster.Members[1])));
        var token = await SampleData.LogInAsync(cluster.GetChannel(cluster.Members[1]));
        var value = ByteString.CopyFrom(new byte[1 << 20]);
        var put = new RequestOp { RequestPut = new() { Key = ByteString.CopyFromUtf8("k"), Value = value } };
        await Until.TrueAsync("the member has a spare segment", async () =>
        {
            await writer.TxnAsync(new() { Failure = { put } }, token);
            return Directory.EnumerateFiles(Path.Combine(member.DataDirectory, "log"), "*.spare").Any();
        });

        foreach (var program in new[] { old, current })
        {
            await member.Process!.TerminateAsync();
            await cluster.WaitUntilReadyAsync(cluster.Members[1]);
            for (var megabytes = 0; megabytes < 40; megabytes++)
                await writer.TxnAsync(new() { Failure = { put } }, token);
            await ReplaceAsync(cluster, member, program);

            await AssertAllHaveAsync(cluster, await SampleData.DescribeAsync(cluster.GetChannel(cluster.Members[1])));
            Assert.DoesNotContain("Received a snapshot", member.Process.Output, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_cluster_that_this_release_has_formed_under_a_hold_admits_the_last_release_and_rolls_back_to_it()
    {
        var old = new Release(Release.Tenth).Server;
        await using var cluster = await LocalCluster.StartAsync(ServerProgram.Raft.With("--hold-cluster-version"), size: 2);
        var members = new Cluster.ClusterClient(cluster.GetChannel(cluster.Members[0]));
        cluster.Program = old;
        await cluster.AddLearnerAsync();
        var learner = (await members.MemberListAsync(new())).Members.Single(static member => member.IsLearner);
        await Until.TrueAsync("the learner is promoted", async () =>
            await Record.ExceptionAsync(() => members.MemberPromoteAsync(new() { ID = learner.ID }).ResponseAsync) is null);

        await RollAsync(cluster, old);
    }

    /// <summary>Such a restore has locked out 0.8.0 from the start, so the hold has nothing to protect.</summary>
    [Fact]
    public async Task A_cluster_that_the_last_release_has_restored_with_a_jump_and_held_upgrades_one_member_at_a_time()
    {
        var release = new Release(Release.Tenth);
        await using var cluster = new LocalCluster(release.Server.With("--hold-cluster-version"), size: 3);
        await release.RestoreSnapshotAsync(release.Server, cluster);
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();

        foreach (var member in cluster.Members)
        {
            await ReplaceAsync(cluster, member, ServerProgram.Raft);
            await cluster.WaitUntilReadyAsync();
            var channel = cluster.GetChannel(member);
            await new KV.KVClient(channel).PutAsync(
                new() { Key = ByteString.CopyFromUtf8(member.Name) }, await SampleData.LogInAsync(channel));
            await AssertAllHaveAsync(cluster, await SampleData.DescribeAsync(channel));
        }
    }

    /// <summary>Deletes, revokes and compacts thousands of keys while a client recreates some. Compares hashes all the while.</summary>
    private static async Task SweepUnderLoadAsync(LocalCluster cluster)
    {
        const int Keys = 3_000;
        var channel = cluster.GetChannel(cluster.Members[0]);
        var (kv, leases) = (new KV.KVClient(channel), new Lease.LeaseClient(channel));
        var lease = (await leases.LeaseGrantAsync(new() { TTL = 600 })).ID;
        foreach (var numbers in Enumerable.Range(0, 2 * Keys).Chunk(100))
            await kv.TxnAsync(new() { Success = { numbers.Select(number => new RequestOp { RequestPut = Put(number, lease) }) } });

        var bulk = Task.Run(async () =>
        {
            await kv.DeleteRangeAsync(new() { Key = Put(0).Key, RangeEnd = Put(Keys).Key });
            await leases.LeaseRevokeAsync(new() { ID = lease });
            await kv.CompactAsync(new() { Revision = (await kv.PutAsync(Put(0))).Header.Revision, Physical = true });
        });
        for (var (random, remaining) = (new Random(1), 5); remaining > 0; remaining -= bulk.IsCompleted ? 1 : 0)
        {
            var revision = (await kv.PutAsync(Put(random.Next(2 * Keys)))).Header.Revision;
            var hashes = await Task.WhenAll(cluster.Members.Select(member => TryHashAsync(cluster.GetChannel(member), revision)));
            foreach (var comparable in hashes.OfType<HashKVResponse>().GroupBy(hash => hash.CompactRevision))
                Assert.Single(comparable.DistinctBy(hash => hash.Hash));
        }

        await bulk;

        static PutRequest Put(int number, long lease = 0) =>
            new() { Key = ByteString.CopyFromUtf8($"bulk/{number:d5}"), Value = ByteString.CopyFrom(new byte[600]), Lease = lease };

        static async Task<HashKVResponse?> TryHashAsync(ChannelBase member, long revision)
        {
            await new KV.KVClient(member).RangeAsync(new() { Key = Put(0).Key });
            try
            {
                return await new Maintenance.MaintenanceClient(member).HashKVAsync(new() { Revision = revision });
            }
            catch (RpcException error) when (error.Status.Detail.EndsWith("has been compacted", StringComparison.Ordinal))
            {
                return null;
            }
        }
    }

    /// <summary>Restarts one member at a time with each program, and checks the data of all members after each restart.</summary>
    private static async Task RollAsync(LocalCluster cluster, params ServerProgram[] programs)
    {
        var round = 0;
        foreach (var program in programs)
        {
            foreach (var member in cluster.Members)
            {
                await member.Process!.TerminateAsync();
                var other = cluster.Members.First(other => other != member);
                await cluster.WaitUntilReadyAsync(other);
                await SampleData.WriteAsync(cluster.GetChannel(other), ++round);
                await ReplaceAsync(cluster, member, program.With(FrequentSnapshots));
                await AssertAllHaveAsync(cluster, await SampleData.DescribeAsync(cluster.GetChannel(other)));
            }
        }
    }

    private static async Task ReplaceAsync(LocalCluster cluster, LocalMember member, ServerProgram program)
    {
        await member.Process!.DisposeAsync();
        cluster.Program = program;
        cluster.Start(member);
    }

    private static async Task AssertAllHaveAsync(LocalCluster cluster, List<string> expected)
    {
        await cluster.WaitUntilReadyAsync();
        foreach (var member in cluster.Members)
            Assert.Equal(expected, await SampleData.DescribeAsync(cluster.GetChannel(member)));
    }
}
