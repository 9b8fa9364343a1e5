// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text.Json;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Clients;

/// <summary>Verifies that etcdctl works with this server.</summary>
[Trait("Needs", "programs")]
public sealed class EtcdctlTests
{
    [Fact]
    public async Task Executes_puts_gets_deletes_and_compactions()
    {
        await using var cluster = await LocalCluster.StartAsync(3);

        Assert.Equal("OK\n", await Etcdctl.RunAsync(cluster.Endpoints, "put", "a", "1"));
        await Etcdctl.RunAsync(cluster.Endpoints, "put", "b", "2");

        // Every member returns all acknowledged writes.
        foreach (var member in cluster.Members)
        {
            Assert.Equal("a\n1\nb\n2\n", await Etcdctl.RunAsync(member.ClientUrl, "get", "--prefix", ""));
        }

        Assert.Equal("1\n", await Etcdctl.RunAsync(cluster.Endpoints, "del", "a"));
        Assert.Equal("b\n2\n", await Etcdctl.RunAsync(cluster.Endpoints, "get", "--from-key", "a"));
        Assert.Equal("1\n", await Etcdctl.RunAsync(cluster.Endpoints, "get", "--rev=2", "--print-value-only", "a"));
        Assert.Contains(
            "compacted revision 3", await Etcdctl.RunAsync(cluster.Endpoints, "compaction", "--physical", "3"), StringComparison.Ordinal);
        var (_, rejection) = await Etcdctl.TryAsync(cluster.Endpoints, "get", "--rev=2", "a");
        Assert.Contains("mvcc: required revision has been compacted", rejection, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_member_reports_its_status_and_the_same_hash()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        await Etcdctl.RunAsync(cluster.Endpoints, "put", "key", "value");

        var health = await Etcdctl.RunAsync(cluster.Endpoints, "endpoint", "health");
        using var status = JsonDocument.Parse(await Etcdctl.RunAsync(cluster.Endpoints, "endpoint", "status", "-w", "json"));

        Assert.Equal(3, health.Split("is healthy").Length - 1);
        Assert.Equal(3, status.RootElement.GetArrayLength());
        Assert.Single(
            status.RootElement.EnumerateArray()
                .Select(member => member.GetProperty("Status").GetProperty("leader").GetUInt64()).Distinct());
        await LocalCluster.WaitUntilAsync("all members have the same hash", cluster.Members[0], async () =>
        {
            using var hashes = JsonDocument.Parse(await Etcdctl.RunAsync(cluster.Endpoints, "endpoint", "hashkv", "-w", "json"));
            return hashes.RootElement.EnumerateArray()
                .Select(member => member.GetProperty("HashKV").GetProperty("hash").GetUInt32()).Distinct()
                .Count() == 1;
        });
        Assert.Contains("Finished defragmenting", await Etcdctl.RunAsync(cluster.Endpoints, "defrag"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Compact_defragment_and_disarm_clear_the_NOSPACE_alarm()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--quota-backend-bytes=3000000");
        var (isFull, answer) = (false, "");
        for (var i = 0; i < 100 && !isFull; i++)
        {
            (var exitCode, answer) = await Etcdctl.TryAsync(
                cluster.Endpoints, "put", $"key{i}", RandomNumberGenerator.GetHexString(100_000));
            isFull = exitCode != 0;
        }

        Assert.Contains("mvcc: database space exceeded", answer, StringComparison.Ordinal);
        Assert.Contains("alarm:NOSPACE", await Etcdctl.RunAsync(cluster.Endpoints, "alarm", "list"), StringComparison.Ordinal);
        await Etcdctl.RunAsync(cluster.Endpoints, "del", "--prefix", "key");
        using var status = JsonDocument.Parse(await Etcdctl.RunAsync(cluster.Endpoints, "endpoint", "status", "-w", "json"));
        var revision = status.RootElement[0].GetProperty("Status").GetProperty("header").GetProperty("revision").GetInt64();
        await Etcdctl.RunAsync(cluster.Endpoints, "compaction", $"{revision}");
        await Etcdctl.RunAsync(cluster.Endpoints, "defrag");
        await Etcdctl.RunAsync(cluster.Endpoints, "alarm", "disarm");

        Assert.Equal("OK\n", await Etcdctl.RunAsync(cluster.Endpoints, "put", "small", "1"));
        Assert.Equal("", await Etcdctl.RunAsync(cluster.Endpoints, "alarm", "list"));
    }

    [Fact]
    public async Task Adds_a_learner_promotes_it_and_removes_it()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        for (var i = 0; i < 20; i++)
        {
            await Etcdctl.RunAsync(cluster.Endpoints, "put", $"key{i}", "value");
        }

        var voters = cluster.Endpoints;
        var added = cluster.AddMember("d");
        await Etcdctl.RunAsync(voters, "member", "add", "d", "--learner", $"--peer-urls={added.PeerUrl}");
        cluster.Start(added, "existing");
        await cluster.WaitUntilReadyAsync(added);
        var id = await IdOfAsync(voters, "d");

        await LocalCluster.WaitUntilAsync("the learner is promoted", added, async () =>
            (await Etcdctl.TryAsync(voters, "member", "promote", id)).ExitCode == 0);

        // The new voter applies its promotion a little later than the member that responded.
        await LocalCluster.WaitUntilAsync("it serves reads as a voter", added, async () =>
            await Etcdctl.TryAsync(added.ClientUrl, "get", "--print-value-only", "key19") is (0, "value\n"));
        await Etcdctl.RunAsync(voters, "member", "remove", id);
        Assert.DoesNotContain(", d, ", await Etcdctl.RunAsync(voters, "member", "list"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Transfers_leadership_to_the_requested_member()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var leader = await cluster.WaitForLeaderAsync();
        var target = cluster.Members.First(member => member != leader);

        await Etcdctl.RunAsync(leader.ClientUrl, "move-leader", await IdOfAsync(cluster.Endpoints, target.Name));

        Assert.Equal(target, await cluster.WaitForLeaderAsync());
    }

    [Fact]
    public async Task Etcdctl_saves_inspects_and_restores_a_snapshot()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        await Etcdctl.RunAsync(cluster.Endpoints, "put", "key", "value");
        var file = Path.Combine(cluster.Folder, "snapshot");

        await Etcdctl.RunAsync(cluster.Endpoints, "snapshot", "save", file);

        Assert.Matches("^[0-9a-f]+, 2, ", await Etcdctl.RunAsync(cluster.Endpoints, "snapshot", "status", file));
        await Etcdctl.RunAsync(cluster.Endpoints, "snapshot", "restore", file, $"--data-dir={file}.etcd");
    }

    [Fact]
    public async Task Rejects_a_request_above_the_maximum_size()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--max-request-bytes=65536");
        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        var large = new PutRequest
        {
            Key = Google.Protobuf.ByteString.CopyFromUtf8("k"),
            Value = Google.Protobuf.ByteString.CopyFrom(new byte[70_000]),
        };

        var rejection = await Assert.ThrowsAsync<RpcException>(() => kv.PutAsync(large).ResponseAsync);

        Assert.Equal(StatusCode.InvalidArgument, rejection.StatusCode);
        Assert.Equal("etcdserver: request is too large", rejection.Status.Detail);
        await Etcdctl.RunAsync(cluster.Endpoints, "put", "k", "small");
    }

    private static async Task<string> IdOfAsync(string endpoints, string name)
    {
        using var list = JsonDocument.Parse(await Etcdctl.RunAsync(endpoints, "member", "list", "-w", "json"));
        var member = list.RootElement.GetProperty("members").EnumerateArray().First(member =>
            (member.TryGetProperty("name", out var known) && known.GetString() == name)
            || (!member.TryGetProperty("name", out _) && name == "d"));
        return member.GetProperty("ID").GetUInt64().ToString("x", System.Globalization.CultureInfo.InvariantCulture);
    }
}
