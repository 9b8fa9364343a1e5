// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Tls;

/// <summary>
/// Verifies that only members can use the peer listener. This matters because a member trusts its peers completely: their votes, their
/// entries, and the user of a forwarded request.
/// </summary>
public sealed class PeerPortTests : IDisposable
{
    private const string Rejection = "its name is not on the allowlist";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-server-tests-");
    private readonly TestAuthority _authority = new("authority");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _authority.Dispose();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("--peer-cert-allowed-cn=spare,member")]
    [InlineData("--peer-cert-allowed-hostname=spare.test,b.members.test")]
    public async Task Rejects_peers_without_a_permitted_name(string allowed)
    {
        await using var cluster = Prepare(3);
        _authority.IssueFor(_folder.FullName, "member", "*.members.test");
        _authority.IssueFor(_folder.FullName, "alice", "alice.test");
        cluster.Members.ForEach(member => Start(cluster, member, "member", "ca.crt", allowed));
        await cluster.WaitUntilReadyAsync();

        await AssertAcceptsOnlyMembersAsync(cluster, _authority);

        Assert.Contains("Rejected the certificate CN=alice", cluster.Members[0].Process!.Output, StringComparison.Ordinal);
        Assert.Contains(Rejection, cluster.Members[0].Process!.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Separate_CAs_isolate_clients_from_peers()
    {
        await using var cluster = Prepare(3);
        using var members = new TestAuthority("members' authority");
        await File.WriteAllTextAsync(GetPath("members.crt"), members.Certificate.ExportCertificatePem(), Stop);
        _authority.Issue(_folder.FullName, "alice");
        members.Issue(_folder.FullName, "member");
        cluster.Members.ForEach(member => Start(cluster, member, "member", "members.crt"));
        await cluster.WaitUntilReadyAsync();

        await AssertAcceptsOnlyMembersAsync(cluster, members);

        await Etcdctl.RunAsync(cluster.Members[0].ClientUrl, [.. As("alice"), "get", "a"]);
        Assert.NotEqual(
            0, (await Etcdctl.TryAsync(cluster.Members[0].ClientUrl, [.. As("member"), "--command-timeout=5s", "get", "a"])).ExitCode);
    }

    /// <summary>
    /// Follows the operator's procedure for splitting the client and peer CAs: members first trust the new CA, then use its certificates,
    /// and finally stop trusting the old CA. Each member's files change at a different time, and any member can restart at any point.
    /// </summary>
    [Fact]
    [Trait("Needs", "programs")]
    public async Task Members_can_change_their_CA_one_at_a_time()
    {
        await using var cluster = Prepare(3);
        using var members = new TestAuthority("members' authority");
        _authority.Issue(_folder.FullName, "alice");
        _authority.Issue(_folder.FullName, "old");
        members.Issue(_folder.FullName, "new");
        var (old, own) = (_authority.Certificate.ExportCertificatePem(), members.Certificate.ExportCertificatePem());
        (string Name, string Trusted)[] stages = [("old", old), ("old", $"{own}\n{old}"), ("new", $"{own}\n{old}"), ("new", own)];
        foreach (var member in cluster.Members)
        {
            Mount(member, stages[0]);
            Start(cluster, member, $"{member.Name}-tls", $"{member.Name}-ca.crt");
        }

        await cluster.WaitUntilReadyAsync();
        Assert.Equal(IdentityResponse.Types.State.Initialized, (await IdentityAsync(cluster.Members[0], "alice", _authority)).State);
        foreach (var stage in stages[1..])
        {
            foreach (var member in cluster.Members)
            {
                Mount(member, stage);
                await member.Process!.TerminateAsync();
                Start(cluster, member, $"{member.Name}-tls", $"{member.Name}-ca.crt");
                await cluster.WaitUntilReadyAsync(member);
                foreach (var other in cluster.Members.Where(other => other != member))
                {
                    await WaitUntilConnectedAsync(member, other);
                    await WaitUntilConnectedAsync(other, member);
                }
            }
        }

        await Assert.ThrowsAsync<RpcException>(() => IdentityAsync(cluster.Members[0], "alice", members));
        await Etcdctl.RunAsync(cluster.Endpoints, [.. As("alice"), "put", "a", "1"]);

        void Mount(LocalMember member, (string Name, string Trusted) stage)
        {
            File.Copy(GetPath($"{stage.Name}.crt"), GetPath($"{member.Name}-tls.crt"), overwrite: true);
            File.Copy(GetPath($"{stage.Name}.key"), GetPath($"{member.Name}-tls.key"), overwrite: true);
            File.WriteAllText(GetPath($"{member.Name}-ca.crt"), stage.Trusted);
        }
    }

    [Fact]
    public async Task Rejects_a_peer_that_presents_a_client_certificate()
    {
        await using var cluster = Prepare(3);
        _authority.Issue(_folder.FullName, "member");
        _authority.Issue(_folder.FullName, "alice");
        var (caller, impostor) = (cluster.Members[0], cluster.Members[2]);
        cluster.Members[..2].ForEach(member => Start(cluster, member, "member", "ca.crt", "--peer-cert-allowed-cn=member"));
        foreach (var member in cluster.Members[..2])
        {
            await cluster.WaitUntilReadyAsync(member);
        }

        Start(cluster, impostor, "alice", "ca.crt");

        // The impostor accepts all certificates, so the caller must reject the connection.
        await LocalCluster.WaitUntilAsync(
            "the caller rejects the certificate", caller, () => Task.FromResult(caller.Process!.Output.Split('\n').Any(line =>
                line.Contains(impostor.PeerUrl, StringComparison.Ordinal)
                    && line.Contains("The remote certificate was rejected", StringComparison.Ordinal))));
        Assert.DoesNotContain(caller.Process!.Output.Split('\n'), line =>
            line.Contains("Connected to peer", StringComparison.Ordinal) && line.Contains(impostor.PeerUrl, StringComparison.Ordinal));
    }

    /// <summary>Waits until a member's latest log message about a peer reports that they are connected.</summary>
    private static Task WaitUntilConnectedAsync(LocalMember one, LocalMember other) => LocalCluster.WaitUntilAsync(
        $"{one.Name} is connected to {other.Name}", one,
        () => Task.FromResult(one.Process!.Output.Split('\n').LastOrDefault(line => line.Contains(other.PeerUrl, StringComparison.Ordinal))
            ?.Contains("Connected to peer", StringComparison.Ordinal) == true));

    /// <summary>
    /// Checks that the first member accepts gRPC calls and peer connections from "member", and rejects them from "alice".
    /// </summary>
    private async Task AssertAcceptsOnlyMembersAsync(LocalCluster cluster, TestAuthority authority)
    {
        var (member, caller) = (cluster.Members[0], cluster.Members[1]);
        var known = (await OpenStreamAsync(new PeerFrame { Discovery = new() }, member, "member", authority))!.Members;
        var to = IdOf(member);
        var hello = new PeerFrame { ClusterId = known.ClusterId, From = IdOf(caller), To = to, DirectoryId = DirectoryIdOf(caller) };
        hello.Versions = new() { Max = Protocol.ClusterVersion.Latest };

        var answer = await OpenStreamAsync(hello, member, "member", authority);
        Assert.Equal(to, answer?.MemberId);
        Assert.Null(answer!.Rejection);

        Assert.Equal(to, (await IdentityAsync(member, "member", authority)).MemberId);

        Assert.Null(await OpenStreamAsync(hello, member, "alice", authority));
        Assert.Null(await OpenStreamAsync(new PeerFrame { Discovery = new() }, member, "alice", authority));
        await Assert.ThrowsAsync<RpcException>(() => IdentityAsync(member, "alice", authority));

        ulong IdOf(LocalMember one) => known.Members.Single(listed => listed.PeerURLs.Contains(one.PeerUrl)).ID;
    }

    /// <summary>Reads the data directory ID from the identity file. Peers reject connections that lack this ID.</summary>
    private static ulong DirectoryIdOf(LocalMember member)
    {
        using var document = JsonDocument.Parse(File.ReadLines(Path.Combine(member.DataDirectory, "identity")).First());
        return document.RootElement.GetProperty("identity").GetProperty("directoryId").GetUInt64();
    }

    private async Task<IdentityResponse> IdentityAsync(LocalMember member, string name, TestAuthority authority)
    {
        using var handler = new SocketsHttpHandler { SslOptions = Tls(name, authority) };
        using var channel = GrpcChannel.ForAddress(member.PeerUrl, new() { HttpHandler = handler });
        return await new Bootstrap.BootstrapClient(channel).IdentityAsync(new(), cancellationToken: Stop);
    }

    /// <summary>Opens a peer stream the way a member would. Returns null if the server closes the connection without a response.</summary>
    private async Task<PeerReply?> OpenStreamAsync(PeerFrame hello, LocalMember member, string name, TestAuthority authority)
    {
        var url = new Uri(member.PeerUrl);
        using var client = new TcpClient(url.Host, url.Port);
        await using var tls = new SslStream(client.GetStream());
        var bytes = hello.ToByteArray();
        var length = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(length, (uint)bytes.Length);
        try
        {
            var options = Tls(name, authority);
            options.TargetHost = url.Host;
            await tls.AuthenticateAsClientAsync(options, Stop);
            await tls.WriteAsync((byte[])[.. "RAFT/1\r\n"u8, .. length, .. bytes], Stop);
            await tls.ReadExactlyAsync(length, Stop);
            bytes = new byte[BinaryPrimitives.ReadUInt32BigEndian(length)];
            await tls.ReadExactlyAsync(bytes, Stop);
            return PeerReply.Parser.ParseFrom(bytes);
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Creates client options that present NAME.crt and trust only the given CA.</summary>
    private SslClientAuthenticationOptions Tls(string name, TestAuthority authority)
    {
        return new()
        {
            ClientCertificates = [X509Certificate2.CreateFromPemFile(GetPath($"{name}.crt"), GetPath($"{name}.key"))],
            CertificateChainPolicy = TlsFolder.Trust(authority),
        };
    }

    private string[] As(string name) =>
        ["--cacert", GetPath("ca.crt"), "--cert", GetPath($"{name}.crt"), "--key", GetPath($"{name}.key")];

    private LocalCluster Prepare(int size)
    {
        File.WriteAllText(GetPath("ca.crt"), _authority.Certificate.ExportCertificatePem());
        _authority.Issue(_folder.FullName, "server");
        var cluster = new LocalCluster(ServerProgram.Raft, size);
        cluster.Members.ForEach(member => (member.ClientScheme, member.PeerScheme) = (Uri.UriSchemeHttps, Uri.UriSchemeHttps));
        return cluster;
    }

    /// <summary>Starts a member that presents NAME.crt to its peers and trusts the given CA file.</summary>
    private void Start(LocalCluster cluster, LocalMember member, string name, string trusted, params string[] further) => cluster.Start(
        member, "new",
        [
            $"--cert-file={GetPath("server.crt")}", $"--key-file={GetPath("server.key")}", $"--trusted-ca-file={GetPath("ca.crt")}",
            "--client-cert-auth",
            $"--peer-cert-file={GetPath($"{name}.crt")}", $"--peer-key-file={GetPath($"{name}.key")}",
            $"--peer-trusted-ca-file={GetPath(trusted)}",
            "--peer-client-cert-auth", .. further,
        ]);

    private string GetPath(string name) => Path.Combine(_folder.FullName, name);
}
