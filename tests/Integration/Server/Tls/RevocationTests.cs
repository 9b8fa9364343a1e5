// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Server.Tests.Auditing;

namespace Raft.Server.Tests.Tls;

/// <summary>Tests the effect of a new revocation list or CA file on open connections.</summary>
public sealed class RevocationTests : IDisposable
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    private readonly TlsFolder _tls = new();
    private readonly AuditFile _log = new();

    public RevocationTests() => Revoke();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Folder => Path.GetDirectoryName(_tls.AuthorityFile)!;

    private string ListFile => _tls.GetPath("revoked.crl");

    public void Dispose()
    {
        _tls.Dispose();
        _log.Dispose();
    }

    [Fact]
    public async Task Only_the_connections_of_a_revoked_certificate_end_and_each_refusal_has_a_line()
    {
        _tls.Authority.Issue(Folder, "alice");
        _tls.Authority.Issue(Folder, "bob");
        await using var cluster = await LocalCluster.StartAsync(
            size: 1,
            [
                .. _tls.Options, .. _log.Options("administration"), $"--trusted-ca-file={_tls.AuthorityFile}",
                $"--client-crl-file={ListFile}",
            ]);
        using GrpcChannel first = Connect(cluster, "alice"), second = Connect(cluster, "alice"), other = Connect(cluster, "bob");
        using var watch = await WatchAsync(first);
        using var known = await WatchAsync(second); // the member remembers this chain
        using var kept = await WatchAsync(other);

        Revoke("alice");

        await Until.TrueAsync("both are closed", () => _log.Lines.Count(line => (string?)line["method"] == "TLS/Close") == 2);
        await Assert.ThrowsAsync<RpcException>(() => new KV.KVClient(first).PutAsync(new() { Key = Key }).ResponseAsync);
        await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext(Stop));
        await Assert.ThrowsAsync<RpcException>(() => known.ResponseStream.MoveNext(Stop));
        await Assert.ThrowsAsync<RpcException>(() => new KV.KVClient(second).PutAsync(new() { Key = Key }).ResponseAsync);
        Assert.Equal(2, (await new KV.KVClient(other).PutAsync(new() { Key = Key })).Header.Revision);
        Assert.True(await kept.ResponseStream.MoveNext(Stop));
        foreach (var method in new[] { "TLS/Close", "TLS/Handshake" })
        {
            var line = await _log.AwaitAsync(method, line => line["certificate"] is not null);
            Assert.Equal("denial alice 127.0.0.1", $"{line["audit"]} {line["certificate"]} {line["address"]}");
            Assert.EndsWith("as revoked", (string?)line["error"], StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Removing_a_CA_ends_the_connections_of_its_clients_but_not_those_of_a_renewed_CA(bool isIntermediate)
    {
        using TestAuthority removed = new("team", isIntermediate ? _tls.Authority : null), namesake = new("team");
        var trusted = _tls.GetPath("trusted.crt");
        _tls.Authority.Issue(Folder, "kept");
        removed.Issue(Folder, "removed");
        File.WriteAllLines(trusted, [_tls.Authority.Certificate.ExportCertificatePem(), removed.Certificate.ExportCertificatePem()]);
        await using var cluster = await LocalCluster.StartAsync(
            size: 1, [.. _tls.Options, .. _log.Options("administration"), $"--trusted-ca-file={trusted}"]);
        using GrpcChannel former = Connect(cluster, "removed"), other = Connect(cluster, "kept");
        using var watch = await WatchAsync(former);
        using var kept = await WatchAsync(other);

        File.WriteAllLines(trusted, [_tls.Authority.RenewAsPem(), namesake.Certificate.ExportCertificatePem()]);

        var line = await _log.AwaitAsync("TLS/Close", line => (string?)line["certificate"] == "removed");
        await new KV.KVClient(other).PutAsync(new() { Key = Key });
        await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext(Stop));
        Assert.True(await kept.ResponseStream.MoveNext(Stop));
        Assert.StartsWith("its CA was removed", (string?)line["error"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Removing_a_CA_fails_no_call_of_a_client_that_has_its_new_certificate_and_ends_no_peer_connection()
    {
        using var next = new TestAuthority("next");
        _tls.Authority.Issue(Folder, "client");
        next.Issue(Folder, "renewed");
        File.AppendAllText(_tls.AuthorityFile, next.Certificate.ExportCertificatePem());
        await using var cluster = await LocalCluster.StartAsync(size: 3, [.. _tls.Options, $"--trusted-ca-file={_tls.AuthorityFile}"]);
        var (name, presented) = ("client", "");
        var handler = new SocketsHttpHandler { SslOptions = new() { CertificateChainPolicy = TlsFolder.Trust(_tls.Authority) } };
        handler.SslOptions.LocalCertificateSelectionCallback = (_, _, _, _, _) => Load(presented = name);
        using var channel = GrpcChannel.ForAddress(cluster.Members[0].ClientUrl, new() { HttpHandler = handler, DisposeHttpClient = true });
        var keys = new KV.KVClient(channel);
        await keys.PutAsync(new() { Key = Key });

        name = "renewed";
        File.WriteAllText(_tls.AuthorityFile, next.Certificate.ExportCertificatePem());

        var end = DateTime.MaxValue;
        await Until.TrueAsync("the client has moved, and the old connections would have ended", async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => keys.PutAsync(new() { Key = Key }).ResponseAsync));
            if (presented == "renewed" && end == DateTime.MaxValue)
                end = DateTime.UtcNow.AddSeconds(5);
            return DateTime.UtcNow > end;
        });
        Assert.All(cluster.Members, member => Assert.DoesNotContain("its CA was removed", member.Process!.Output));
    }

    [Fact]
    public async Task A_revoked_member_receives_no_further_writes_and_returns_with_a_new_certificate()
    {
        await using var cluster = await StartWithOwnPeerCertificatesAsync();
        var leader = await cluster.WaitForLeaderAsync();
        var revoked = cluster.Members.First(member => member != leader);
        var (healthy, cutOff) = (new KV.KVClient(cluster.GetChannel(leader)), new KV.KVClient(cluster.GetChannel(revoked)));

        Revoke(revoked.Name);

        await Until.TrueAsync("the member has no leader", async () =>
            (await new Maintenance.MaintenanceClient(cluster.GetChannel(revoked)).StatusAsync(new())).Leader == 0);
        await LocalCluster.WaitUntilAsync("a put succeeds", leader, async () => await healthy.PutAsync(new() { Key = Key }) is not null);
        Assert.Equal(0, (await cutOff.RangeAsync(new() { Key = Key, Serializable = true })).Count);

        _tls.Authority.Issue(Folder, revoked.Name);
        await Until.TrueAsync("it catches up", async () => (await cutOff.RangeAsync(new() { Key = Key, Serializable = true })).Count == 1);
    }

    [Fact]
    public async Task Replacing_the_peer_certificates_and_revoking_the_old_ones_fails_no_write()
    {
        await using var cluster = await StartWithOwnPeerCertificatesAsync();
        var old = cluster.Members.ConvertAll(member => Load(member.Name));
        using var enough = new CancellationTokenSource();
        var writes = 0;
        var writers = Task.WhenAll(cluster.Members.SelectMany(member => Enumerable.Range(0, 4).Select(_ => WriteAsync(member))));
        await Until.TrueAsync("the writers have begun", () => writes > 100);

        cluster.Members.ForEach(member => _tls.Authority.Issue(Folder, member.Name));
        await Until.TrueAsync("all are renewed", () => cluster.Members.TrueForAll(member => CountLines(member, "Replaced") >= 2));
        var renewedAt = DateTime.UtcNow;
        await Until.TrueAsync("each member has had its two seconds", () => DateTime.UtcNow - renewedAt > TimeSpan.FromSeconds(2));
        var loads = cluster.Members.ConvertAll(member => CountLines(member, "revoked.crl"));
        Revoke(old);
        await Until.TrueAsync(
            "all members have the list", () => cluster.Members.Zip(loads).All(pair => CountLines(pair.First, "revoked.crl") > pair.Second));
        var target = writes + 2_000;
        await Until.TrueAsync("the writes go on", () => writes > target || writers.IsCompleted);

        await enough.CancelAsync();
        await writers;

        static int CountLines(LocalMember member, string text) => member.Process!.Output.AsSpan().Count(text);

        async Task WriteAsync(LocalMember member)
        {
            var kv = new KV.KVClient(cluster.GetChannel(member));
            while (!enough.IsCancellationRequested)
            {
                await kv.PutAsync(new() { Key = Key });
                Interlocked.Increment(ref writes);
            }
        }
    }

    private async Task<LocalCluster> StartWithOwnPeerCertificatesAsync()
    {
        var peerOptions = Array.FindAll(_tls.Options, option => option.StartsWith("--peer-", StringComparison.Ordinal));
        var cluster = new LocalCluster(ServerProgram.Raft.With(peerOptions), size: 3);
        foreach (var member in cluster.Members)
        {
            _tls.Authority.Issue(Folder, member.Name);
            cluster.Start(member, options:
            [
                $"--peer-cert-file={_tls.GetPath($"{member.Name}.crt")}", $"--peer-key-file={_tls.GetPath($"{member.Name}.key")}",
                $"--peer-crl-file={ListFile}",
            ]);
        }

        await cluster.WaitUntilReadyAsync();
        return cluster;
    }

    private static async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(GrpcChannel channel)
    {
        var call = new Watch.WatchClient(channel).Watch(deadline: DateTime.UtcNow.AddMinutes(2));
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key } }, Stop);
        Assert.True(await call.ResponseStream.MoveNext(Stop));
        return call;
    }

    private X509Certificate2 Load(string name) =>
        X509Certificate2.CreateFromPemFile(_tls.GetPath($"{name}.crt"), _tls.GetPath($"{name}.key"));

    private GrpcChannel Connect(LocalCluster cluster, string name) => GrpcChannel.ForAddress(cluster.Members[0].ClientUrl, new()
    {
        HttpHandler = new SocketsHttpHandler
        {
            SslOptions = new() { ClientCertificates = [Load(name)], CertificateChainPolicy = TlsFolder.Trust(_tls.Authority) },
        },
        DisposeHttpClient = true,
    });

    private void Revoke(params string[] names) => Revoke(names.Select(Load));

    private void Revoke(IEnumerable<X509Certificate2> certificates)
    {
        var list = new CertificateRevocationListBuilder();
        foreach (var certificate in certificates)
            list.AddEntry(certificate);
        File.WriteAllBytes(ListFile, list.Build(_tls.Authority.Certificate, 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256));
    }
}
