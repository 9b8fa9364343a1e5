// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Auditing;

/// <summary>Tests the lines for changes that no single call makes.</summary>
public sealed class AuditEventTests : IDisposable
{
    private readonly AuditFile _log = new();

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task A_member_logs_the_administration_that_it_decides_itself()
    {
        await using var cluster = await LocalCluster.StartAsync(
            size: 1, [.. _log.Options("administration"), "--auto-compaction-retention=1s", "--quota-backend-bytes=4000000"]);
        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        var (keys, value) = (0, new byte[500_000]);

        await Until.TrueAsync("the store is full", async () =>
        {
            Random.Shared.NextBytes(value);
            var put = new PutRequest { Key = Text($"k{keys++}"), Value = ByteString.CopyFrom(value) };
            return await Record.ExceptionAsync(() => kv.PutAsync(put).ResponseAsync) is RpcException;
        });
        var alarm = await _log.AwaitAsync("Member/Alarm");
        await kv.DeleteRangeAsync(new() { Key = Text("k"), RangeEnd = Text("l") });

        Assert.Equal("ok Activate Nospace", $"{alarm["result"]} {alarm["target"]!["action"]} {alarm["target"]!["alarm"]}");
        Assert.True((long)(await _log.AwaitAsync("Member/Compact"))["target"]!["revision"]! > 0);
        await _log.AwaitAsync("Member/Defragment");
    }

    [Fact]
    public async Task Each_batch_of_a_large_lease_has_a_line()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1, [.. _log.Options("writes"), "--memory-limit=128MiB"]);
        var channel = cluster.GetChannel(cluster.Members[0]);
        var (kv, leases) = (new KV.KVClient(channel), new Lease.LeaseClient(channel));
        await leases.LeaseGrantAsync(new() { ID = 1, TTL = 600 });
        var puts = Enumerable.Range(0, 2_000).Select(number => new PutRequest { Key = Text($"{number}".PadRight(8_000, 'k')), Lease = 1 });
        foreach (var part in puts.Chunk(100))
            await kv.TxnAsync(new() { Success = { part.Select(put => new RequestOp { RequestPut = put }) } });

        await leases.LeaseRevokeAsync(new() { ID = 1 });
        var last = (await kv.RangeAsync(new() { Key = Text("k") })).Header.Revision;
        await cluster.Members[0].Process!.TerminateAsync();

        var batches = _log.Lines.Where(line => line["deleted"] is not null).ToList();
        Assert.Contains(batches, line => (string?)line["method"] == "Lease/ContinueRevocation");
        Assert.Equal(2_000, batches.Sum(line => (int)line["deleted"]!));
        Assert.Equal(Enumerable.Range(22, (int)last - 21), batches.Select(line => (int)line["revision"]!).Order());
    }

    [Fact]
    public async Task A_name_cannot_control_the_terminal_that_shows_the_ordinary_log()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1, "--log-level=info", "--bcrypt-cost=4");
        var member = cluster.Members[0];
        var (auth, name) = (new Auth.AuthClient(cluster.GetChannel(member)), "a\u001b[2J\r\u202eb");
        await auth.UserAddAsync(new() { Name = name, Password = "right" });
        await auth.UserAddAsync(new() { Name = "root", Password = "right" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());

        await Assert.ThrowsAsync<RpcException>(() => auth.AuthenticateAsync(new() { Name = name, Password = "wrong" }).ResponseAsync);

        await Until.TrueAsync("it is logged", () => member.Process!.Output.Contains("[2J", StringComparison.Ordinal));
        Assert.Contains(@"a\x1b[2J\x0d\xe2\x80\xaeb", member.Process!.Output, StringComparison.Ordinal);
    }

    private static ByteString Text(string text) => ByteString.CopyFromUtf8(text);
}
