// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Locks;

namespace Raft.Server.Tests.Auditing;

/// <summary>Tests the contents of the audit log.</summary>
public sealed class AuditLineTests : IDisposable
{
    private readonly AuditFile _log = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task A_transaction_has_the_keys_of_its_branch_and_any_key_stays_text_within_the_line()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1, _log.Options("writes"));
        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        var odd = ByteString.CopyFrom([.. "é\"\n\\x41\u2028"u8, 0xff]);
        await kv.PutAsync(new() { Key = Text("/a/1") });

        var response = await kv.TxnAsync(new()
        {
            Compare = { new Compare { Key = Text("absent"), Version = 1 } },
            Success = { Put(Text("not written")) },
            Failure = { Put(odd), Put(Text(new('k', 5000))), new RequestOp { RequestDeleteRange = Delete("/a/", "/a0") } },
        });

        var line = await _log.AwaitAsync("KV/Txn");
        Assert.Equal(
            [@"put é""\x0a\x5cx41\xe2\x80\xa8\xff ", $@"put {new string('k', 512)}\...(5000 bytes) ", "delete /a/ /a0", "compare absent "],
            KeysOf(line));
        Assert.Equal(odd, ByteString.CopyFrom(AuditText.Parse((string)line["keys"]![0]!["key"]!).Bytes));
        Assert.Equal(
            $"a none 127.0.0.1 ok {response.Header.Revision} true 1", Fields(line, "member auth address result revision changed deleted"));
    }

    [Fact]
    public async Task The_keys_that_do_not_fit_become_one_range()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1, _log.Options("writes"));
        var keys = Enumerable.Range(100, 128).Select(number => $"{number}{new string('k', 400)}").ToList();

        await new KV.KVClient(cluster.GetChannel(cluster.Members[0])).TxnAsync(new() { Success = { keys.Select(key => Put(Text(key))) } });

        var listed = (await _log.AwaitAsync("KV/Txn"))["keys"]!.AsArray();
        Assert.Equal($@"more {keys[listed.Count - 1]} {keys[^1]}\x00 {129 - listed.Count}", Fields(listed[^1]!, "op key end count"));
    }

    [Fact]
    public async Task A_lease_that_ends_names_its_keys_and_one_without_keys_expires_silently()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3, "--audit-level=writes");
        var leader = await cluster.WaitForLeaderAsync();
        var follower = cluster.Members.First(member => member != leader);
        var (kv, leases) = (new KV.KVClient(cluster.GetChannel(follower)), new Lease.LeaseClient(cluster.GetChannel(follower)));
        await leases.LeaseGrantAsync(new() { ID = 1, TTL = 600 });
        await kv.TxnAsync(new() { Success = { Enumerable.Range(10, 20).Select(number => Put(Text($"k{number}"), lease: 1)) } });
        var revoked = await leases.LeaseRevokeAsync(new() { ID = 1 });
        await leases.LeaseGrantAsync(new() { ID = 2, TTL = 1 });
        await leases.LeaseGrantAsync(new() { ID = 3, TTL = 5 });
        var put = await kv.PutAsync(new() { Key = Text("short"), Lease = 3 });

        await Until.TrueAsync("the lease expires", () => Find("Lease/Expire").Count > 0);

        var (revocation, expiry) = (Assert.Single(Find("Lease/LeaseRevoke")), Assert.Single(Find("Lease/Expire")));
        Assert.Equal($"0000000000000001 {revoked.Header.Revision} true 20", Fields(revocation, "lease revision changed deleted"));
        Assert.Equal([.. Enumerable.Range(10, 16).Select(number => $"delete k{number} "), @"more k25\x00 k29\x00"], KeysOf(revocation));
        Assert.Equal($"0000000000000003 {put.Header.Revision + 1} 1", Fields(expiry, "lease revision deleted"));
        Assert.Equal(["delete short "], KeysOf(expiry));

        List<JsonNode> Find(string method) =>
            [.. cluster.Members.SelectMany(member => Parse(member.Process!.Output)).Where(line => (string?)line["method"] == method)];
    }

    [Fact]
    public async Task A_waiter_for_a_lock_has_a_line_when_it_enters_the_queue_and_another_if_it_gives_up()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1, _log.Options("writes"));
        var locks = new Protocol.Etcd.Locks.Lock.LockClient(cluster.GetChannel(cluster.Members[0]));
        var request = new LockRequest { Name = Text("lock") };
        var revision = (await locks.LockAsync(request)).Header.Revision;

        using (locks.LockAsync(request))
        {
            var entered = await _log.AwaitAsync("Lock/Lock", line => (string?)line["result"] == "opened");
            Assert.Equal($"{revision + 1} true", Fields(entered, "revision changed"));
        }

        var left = await _log.AwaitAsync("Lock/Lock", line => line["deleted"] is not null);
        Assert.Equal($"applied {revision + 2} 1", Fields(left, "result revision deleted"));
    }

    [Fact]
    public async Task A_failed_login_names_only_an_existing_user_and_a_certificate_names_its_holder()
    {
        using var tls = new TlsFolder();
        tls.Authority.Issue(Path.GetDirectoryName(tls.AuthorityFile)!, "holder", TestAuthority.ClientUsage);
        await using var cluster = await LocalCluster.StartAsync(
            size: 1, [.. _log.Options("administration"), .. tls.Options, $"--trusted-ca-file={tls.AuthorityFile}", "--bcrypt-cost=4"]);
        using var certificate = X509Certificate2.CreateFromPemFile(tls.GetPath("holder.crt"), tls.GetPath("holder.key"));
        using var handler = new SocketsHttpHandler
        {
            SslOptions = new() { ClientCertificates = [certificate], CertificateChainPolicy = TlsFolder.Trust(tls.Authority) },
        };
        using var channel = GrpcChannel.ForAddress(cluster.Members[0].ClientUrl, new() { HttpHandler = handler });
        var auth = new Auth.AuthClient(channel);
        await auth.UserAddAsync(new() { Name = "root", Password = "right" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());

        foreach (var name in new[] { "nobody", "root" })
            await Assert.ThrowsAsync<RpcException>(() => auth.AuthenticateAsync(new() { Name = name, Password = "wrong" }).ResponseAsync);

        await _log.AwaitAsync("Auth/Authenticate", line => line["user"] is not null);
        Assert.Equal(
            ["ok holder certificate ", "denied  password holder", "denied root password holder"],
            _log.Lines.Where(line => (string?)line["method"] is "Auth/UserAdd" or "Auth/Authenticate")
                .Select(line => Fields(line, "result user auth certificate")));
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_write_that_times_out_in_the_log_has_an_unknown_result()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 2, "--audit-level=writes", "--election-timeout=3s");
        var leader = await cluster.WaitForLeaderAsync();
        await cluster.Members.First(member => member != leader).Process!.SuspendAsync();

        await Assert.ThrowsAsync<RpcException>(() => new KV.KVClient(cluster.GetChannel(leader))
            .PutAsync(new() { Key = Text("key") }, null, DateTime.UtcNow.AddSeconds(2)).ResponseAsync);

        await Until.TrueAsync("it is logged", () => leader.Process!.Output.Contains("KV/Put", StringComparison.Ordinal));
        Assert.Equal("unknown ", Fields(Parse(leader.Process!.Output).Last(), "result revision"));
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task Every_acknowledged_write_has_one_line_with_its_revision_while_leaders_change()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3, "--audit-level=writes");
        var (acknowledged, outputs) = (new ConcurrentDictionary<long, string>(), new List<string>());
        using var done = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var writers = Task.WhenAll(cluster.Members.Concat(cluster.Members).Select(WriteAsync));

        for (var round = 0; round < 3; round++)
        {
            var (leader, before) = (await cluster.WaitForLeaderAsync(), acknowledged.Count);
            await leader.Process!.SuspendAsync();
            await Until.TrueAsync("the others write", () => acknowledged.Count > before + 100);
            await leader.Process.ResumeAsync();
            leader = await cluster.WaitForLeaderAsync();
            await StopAsync(leader);
            cluster.Restart(leader);
            await cluster.WaitUntilReadyAsync(leader);
        }

        await done.CancelAsync();
        await writers;
        foreach (var member in cluster.Members)
            await StopAsync(member);

        var authors = outputs.SelectMany(Parse).Where(line => line["changed"] is not null)
            .ToDictionary(line => (long)line["revision"]!, line => (string)line["keys"]![0]!["key"]!);
        Assert.All(acknowledged, write => Assert.Equal(write.Value, authors.GetValueOrDefault(write.Key)));

        async Task StopAsync(LocalMember member)
        {
            await member.Process!.TerminateAsync();
            outputs.Add(member.Process.Output);
        }

        async Task WriteAsync(LocalMember member, int writer)
        {
            var kv = new KV.KVClient(cluster.GetChannel(member));
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
            for (var number = 0; !done.IsCancellationRequested && await pace.WaitForNextTickAsync(Stop); number++)
            {
                var (key, deadline) = ($"{writer}/{number}", DateTime.UtcNow.AddSeconds(1));
                await Record.ExceptionAsync(async () =>
                    acknowledged[(await kv.PutAsync(new() { Key = Text(key) }, null, deadline)).Header.Revision] = key);
            }
        }
    }

    [Fact]
    public async Task A_forced_recovery_and_the_first_start_after_a_restore_have_lines()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1, _log.Options("administration"));
        var member = cluster.Members[0];
        var revision = (await new KV.KVClient(cluster.GetChannel(member)).PutAsync(new() { Key = Text("key") })).Header.Revision;
        await (await cluster.AddLearnerAsync()).Process!.KillAsync();
        cluster.Members.RemoveAt(1);
        await member.Process!.TerminateAsync();

        cluster.Start(member, options: "--force-new-cluster");
        await cluster.WaitUntilReadyAsync();
        Assert.NotNull((await _log.AwaitAsync("Member/ForceNewCluster"))["target"]!["former_cluster"]);

        var snapshot = $"{cluster.Folder}/saved.db";
        await using (var file = File.Create(snapshot))
        {
            using var call = new Maintenance.MaintenanceClient(cluster.GetChannel(member)).Snapshot(new(), cancellationToken: Stop);
            await foreach (var chunk in call.ResponseStream.ReadAllAsync(Stop))
                chunk.Blob.WriteTo(file);
        }

        await member.Process.TerminateAsync();
        Directory.Delete(member.DataDirectory, recursive: true);
        await ServerCommand.RunAsync(
            "snapshot", "restore", snapshot, $"--data-dir={member.DataDirectory}", "--name=a", $"--initial-cluster=a={member.PeerUrl}",
            $"--initial-advertise-peer-urls={member.PeerUrl}");
        for (var start = 0; start < 2; start++)
        {
            cluster.Start(member);
            await cluster.WaitUntilReadyAsync();
            await member.Process.TerminateAsync();
        }

        Assert.Equal(revision, (long)Assert.Single(_log.Lines, line => (string?)line["method"] == "Member/Restore")["revision"]!);
    }

    private static IEnumerable<JsonNode> Parse(string output) => output.Split('\n')
        .Where(line => line.StartsWith(AuditText.LineStart, StringComparison.Ordinal)).Select(line => JsonNode.Parse(line)!);

    private static string Fields(JsonNode line, string names) => string.Join(' ', names.Split(' ').Select(name => line[name]));

    private static IEnumerable<string> KeysOf(JsonNode line) => line["keys"]!.AsArray().Select(range => Fields(range!, "op key end"));

    private static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    private static RequestOp Put(ByteString key, long lease = 0) => new() { RequestPut = new() { Key = key, Lease = lease } };

    private static DeleteRangeRequest Delete(string key, string end) => new() { Key = Text(key), RangeEnd = Text(end) };
}
