// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Storage.Ordered;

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
    public async Task Each_release_has_a_fixture(string commit)
    {
        var release = new Release(commit);
        var exists = File.Exists(release.Fixture);
        if (!exists)
            await FixtureWriter.WriteAsync(release);
        Assert.True(exists, $"{release.Fixture} was missing and has been written; check it in");
    }

    [Fact]
    public async Task Refuses_members_of_the_first_release_and_has_all_data_once_they_are_upgraded()
    {
        await using var cluster = await LocalCluster.StartAsync(new Release(Release.First).Server, size: 3);
        var leader = await cluster.WaitForLeaderAsync();
        var first = cluster.Members.First(member => member != leader);
        await SampleData.WriteAsync(cluster.GetChannel(leader), round: 1);
        await SampleData.DisableAuthenticationAsync(cluster.GetChannel(first));

        await first.Process!.TerminateAsync();
        await ReplaceAsync(cluster, first, ServerProgram.Raft);
        foreach (var member in new[] { first, leader })
        {
            await Until.TrueAsync($"{member.Name} names both versions", () => member.Process!.Output.Contains(
                "incompatible versions: 0.0.1 supports at most cluster version 1, but 0.", StringComparison.Ordinal));
        }

        var (kv, key) = (new KV.KVClient(cluster.GetChannel(first)), ByteString.CopyFromUtf8("1/once"));
        var refusal = await Assert.ThrowsAsync<RpcException>(() => kv.RangeAsync(new() { Key = key, Serializable = true }).ResponseAsync);
        Assert.Equal(StatusCode.Unavailable, refusal.StatusCode);

        await new Auth.AuthClient(cluster.GetChannel(leader)).AuthEnableAsync(new());
        await SampleData.WriteAsync(cluster.GetChannel(leader), round: 2);
        var expected = await SampleData.DescribeAsync(cluster.GetChannel(leader));
        foreach (var member in cluster.Members.Except([first]))
            await ReplaceAsync(cluster, member, ServerProgram.Raft);
        await AssertAllHaveAsync(cluster, expected);
    }

    [Theory]
    [InlineData(Release.Second, 65)]
    [InlineData(Release.Third, 76)]
    [InlineData(Release.Fourth, 76)]
    [InlineData(Release.Fifth, 76)]
    [InlineData(Release.Sixth, 76)]
    [InlineData(Release.Seventh, 76)]
    [InlineData(Release.Eighth, 76)]
    [InlineData(Release.Ninth, 76)]
    public async Task Upgrades_and_rolls_back_until_the_version_rises(string release, int exitCode)
    {
        var hasSpareLog = release is not (Release.Second or Release.Third or Release.Fourth);
        var old = new Release(release).Server.With(hasSpareLog ? ["--log-retention=0"] : []);
        await using var cluster = await LocalCluster.StartAsync(old.With(FrequentSnapshots), size: 3);
        if (release is not (Release.Second or Release.Third))
            await cluster.WaitForLatestVersionAsync();
        await RollAsync(cluster, WithoutSpareLog.With("--hold-cluster-version"), old, WithoutSpareLog);

        var last = cluster.Members[2];
        await cluster.WaitForLatestVersionAsync();
        await last.Process!.TerminateAsync();
        await ReplaceAsync(cluster, last, old);
        Assert.Equal(exitCode, await last.Process.WaitForExitAsync());
        Assert.Matches("Start the version that wrote|A newer version of this software wrote", last.Process.Output);
    }

    [Fact]
    public async Task A_token_of_the_last_release_renews_through_the_upgrade_until_an_earlier_user_changes()
    {
        await using var cluster = await LocalCluster.StartAsync(new Release(Release.Ninth).Server, size: 3);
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

        await cluster.WaitForLatestVersionAsync();
        var (auth, root) = (new Auth.AuthClient(channel), await SampleData.LogInAsync(channel));
        await auth.RoleAddAsync(new() { Name = "another" }, root);
        await auth.UserAddAsync(new() { Name = "another", Password = "secret" }, root);
        Assert.All(await Task.WhenAll(cluster.Members.Select(RenewAsync)), ttl => Assert.Equal(600, ttl));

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

    /// <summary>The release neither sends a term with its request for a read index, nor understands one.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Reads_on_old_and_new_members_see_all_acknowledged_writes_under_each_leader(int upgraded)
    {
        await using var cluster = await LocalCluster.StartAsync(new Release(Release.Eighth).Server, size: 3);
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

    /// <summary>Before cluster version 7, a change of the roles rejects the writes that are in flight.</summary>
    [Theory]
    [InlineData(Release.Fifth, true)]
    [InlineData(Release.Sixth, false)]
    [InlineData(Release.Seventh, false)]
    [InlineData(Release.Eighth, false)]
    [InlineData(Release.Ninth, false)]
    public async Task Old_and_new_members_keep_the_same_data_while_users_change_under_writes(string release, bool rejectsWrites)
    {
        await using var cluster = await LocalCluster.StartAsync(new Release(release).Server, size: 3);
        await cluster.WaitForLatestVersionAsync();
        await SampleData.WriteAsync(cluster.GetChannel(cluster.Members[0]), round: 1);
        await cluster.Members[0].Process!.TerminateAsync();
        await ReplaceAsync(cluster, cluster.Members[0], ServerProgram.Raft.With("--hold-cluster-version"));
        await cluster.WaitUntilReadyAsync();
        var root = await SampleData.LogInAsync(cluster.GetChannel(cluster.Members[0]));
        var rejected = 0;

        await Parallel.ForAsync(0, 900, new ParallelOptions { MaxDegreeOfParallelism = 12 }, async (number, stop) =>
        {
            var channel = cluster.GetChannel(cluster.Members[number % 3]);
            Task call = number % 10 == 0
                ? new Auth.AuthClient(channel).RoleAddAsync(new() { Name = $"{number}" }, root, null, stop).ResponseAsync
                : new KV.KVClient(channel).PutAsync(new() { Key = ByteString.CopyFromUtf8($"{number}") }, root, null, stop).ResponseAsync;
            if (await Record.ExceptionAsync(() => call) is RpcException { Status.Detail: "etcdserver: revision of auth store is old" })
                Interlocked.Increment(ref rejected);
            else
                await call;
        });

        Assert.Equal(rejectsWrites, rejected > 0);
        await AssertAllHaveAsync(cluster, await SampleData.DescribeAsync(cluster.GetChannel(cluster.Members[1])));
    }

    [Fact]
    public async Task Old_and_new_members_keep_equal_hashes_through_sweeps_and_only_the_new_version_writes_ranges()
    {
        var (old, held) = (new Release(Release.Sixth).Server, ServerProgram.Raft.With("--hold-cluster-version"));
        await using var cluster = await LocalCluster.StartAsync(old, size: 3);
        await cluster.WaitForLatestVersionAsync();
        var member = cluster.Members[0];
        await RestartAsync(member, held);
        await SweepUnderLoadAsync(cluster);
        Assert.False(await HasRangeDeletionsAsync());

        await RestartAsync(member, old);
        await SweepUnderLoadAsync(cluster);

        foreach (var next in cluster.Members)
            await RestartAsync(next, ServerProgram.Raft);
        await cluster.WaitForLatestVersionAsync();
        await SweepUnderLoadAsync(cluster, compacts: false); // a merge could remove the ranges
        Assert.True(await HasRangeDeletionsAsync());

        async Task RestartAsync(LocalMember restarted, ServerProgram program)
        {
            await ReplaceAsync(cluster, restarted, program);
            await cluster.WaitUntilReadyAsync();
        }

        async Task<bool> HasRangeDeletionsAsync()
        {
            await member.Process!.TerminateAsync();
            using var files = RocksStore.Open(Path.Combine(member.DataDirectory, "store"), cluster.Folder, new());
            return files.HasRangeDeletions;
        }
    }

    [Fact]
    public async Task The_fourth_release_ignores_the_spare_log_and_catches_up_from_that_of_others()
    {
        var (old, current) = (new Release(Release.Fourth).Server, ServerProgram.Raft.With("--hold-cluster-version"));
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

    /// <summary>Deletes, revokes and compacts thousands of keys while a client recreates some. Compares hashes all the while.</summary>
    private static async Task SweepUnderLoadAsync(LocalCluster cluster, bool compacts = true)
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
            if (compacts)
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
