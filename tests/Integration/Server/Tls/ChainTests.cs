// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Raft.Client.Connections;

namespace Raft.Server.Tests.Tls;

/// <summary>Tries each kind of chain with one to three CAs, trusting the root or an intermediate CA.</summary>
/// <remarks>OpenSSL presents the chains, because .NET would rebuild them first.</remarks>
[Trait("Needs", "programs")]
public sealed class ChainTests : IDisposable
{
    private readonly TlsFolder _tls = new();

    /// <summary>The issuer URL of all certificates. Nothing may call it.</summary>
    private readonly TcpListener _issuers = new(IPAddress.Loopback, 0);

    public ChainTests() => _issuers.Start();

    public static TheoryData<int, int> Shapes => new() { { 1, 0 }, { 2, 0 }, { 2, 1 }, { 3, 0 }, { 3, 1 } };

    private string ChainFile => _tls.GetPath("chain.pem");

    public void Dispose()
    {
        using (_tls)
        using (_issuers)
            Assert.False(_issuers.Pending(), "a certificate has caused a download");
    }

    [Theory]
    [MemberData(nameof(Shapes))]
    public async Task Accepts_the_same_callers_as_etcd_on_the_first_connection_and_on_the_second(int authorities, int anchor)
    {
        // etcd reads only one revocation list.
        var chains = Generate(authorities, anchor).DistinctBy(chain => chain.Kind == ChainKind.RevokedLeaf ? null : chain).ToList();
        await File.AppendAllLinesAsync(_tls.AuthorityFile, ["", .. chains.Select(chain => chain.Trusted.ExportCertificatePems())]);
        await File.WriteAllBytesAsync(_tls.GetPath("crl"), chains.Single(chain => chain.Kind == ChainKind.RevokedLeaf).RevokeLeaf());
        string[] flags =
        [
            .. _tls.Options, "--peer-client-cert-auth", $"--peer-crl-file={_tls.GetPath("crl")}",
            $"--peer-cert-allowed-cn={GeneratedChain.Name}",
        ];
        await using var ours = await LocalCluster.StartAsync(ServerProgram.Raft.With(flags));
        var prefix = EtcdRelease.IsAtLeast(3, 6) ? "" : "experimental-";
        await using var etcd = await LocalCluster.StartAsync(
            ServerProgram.Etcd.With([.. flags, $"--{prefix}peer-skip-client-san-verification"]));

        await Assert.AllAsync(chains, async chain =>
        {
            chain.Write(ChainFile);
            var (expected, actual) = (chain.IsValid ? "200 200" : "000 000", await Task.WhenAll(GetTwiceAsync(etcd), GetTwiceAsync(ours)));
            Assert.Equal($"etcd {expected}, ours {expected}", $"etcd {actual[0]}, ours {actual[1]}");
        });
    }

    [Theory]
    [MemberData(nameof(Shapes))]
    public Task Our_clients_accept_only_servers_with_a_valid_chain(int authorities, int anchor) =>
        Assert.AllAsync(Generate(authorities, anchor).Where(chain => chain.Kind != ChainKind.RevokedLeaf), async chain =>
        {
            chain.Write(ChainFile);
            var port = FreePort.Take();
            await using var server = ChildProcess.Start(
                "openssl", ["s_server", "-www", "-accept", $"127.0.0.1:{port}", "-cert", ChainFile, "-cert_chain", ChainFile]);
            await Until.TrueAsync("the server listens", () => server.Output.Contains("ACCEPT", StringComparison.Ordinal));
            var options = new TrustedAuthorities(chain.Trusted, "ca.crt").ApplyTo(new() { TargetHost = GeneratedChain.Host });
            for (var connection = 0; connection < 2; connection++)
            {
                using var client = new TcpClient("127.0.0.1", port);
                await using var stream = new SslStream(client.GetStream());
                var error = await Record.ExceptionAsync(() => stream.AuthenticateAsClientAsync(options));
                Assert.True(chain.IsValid ? error is null : error is AuthenticationException, error?.Message ?? "accepted");
            }
        });

    [Fact]
    public async Task Peers_that_trust_only_their_intermediate_CA_form_a_cluster()
    {
        var chain = new GeneratedChain(ChainKind.Plain, authorities: 2, anchor: 1, sendsRoot: false, $"http://{_issuers.LocalEndpoint}/ca");
        chain.Write(ChainFile);
        await File.WriteAllTextAsync(_tls.GetPath("peers.crt"), chain.Trusted.ExportCertificatePems());

        await using var cluster = await LocalCluster.StartAsync(2,
        [
            .. _tls.Options, "--peer-client-cert-auth", $"--peer-cert-file={ChainFile}", $"--peer-key-file={ChainFile}",
            $"--peer-trusted-ca-file={_tls.GetPath("peers.crt")}",
        ]);

        await Until.TrueAsync("both members know a leader", () =>
            cluster.Members.TrueForAll(member => member.Process!.Output.Contains("is the leader", StringComparison.Ordinal)));
    }

    /// <summary>cert-manager writes the root to ca.crt. The cluster's chart therefore restricts the name.</summary>
    [Theory]
    [InlineData("", "200 200")]
    [InlineData("sample-peer-tls.default", "000 000")]
    public async Task Under_a_common_root_only_the_allowed_name_keeps_a_client_off_the_peer_port(string allowedName, string expected)
    {
        var client = Generate(authorities: 2, anchor: 0).First();
        client.Write(ChainFile);
        await File.AppendAllLinesAsync(_tls.AuthorityFile, ["", client.Trusted.ExportCertificatePems()]);
        await using var cluster = await LocalCluster.StartAsync(
            1, [.. _tls.Options, "--peer-client-cert-auth", $"--peer-cert-allowed-cn={allowedName}"]);

        Assert.Equal(expected, await GetTwiceAsync(cluster));
    }

    [Fact]
    public async Task The_handshake_names_the_trusted_CAs()
    {
        await using var cluster = await LocalCluster.StartAsync(1, [.. _tls.Options, $"--trusted-ca-file={_tls.AuthorityFile}"]);
        await using var client = ChildProcess.Start("openssl", ["s_client", "-connect", $"127.0.0.1:{cluster.Members[0].ClientPort}"]);
        await client.WaitForExitAsync();
        Assert.Matches("Acceptable client certificate CA names\nCN ?= ?test authority", client.Output);
    }

    [Fact]
    public async Task Trusts_each_CA_of_concatenated_files_with_byte_order_marks()
    {
        using var other = new TestAuthority("other");
        var file = _tls.AuthorityFile + ".both";
        File.WriteAllText(file, $"\uFEFF{other.Certificate.ExportCertificatePem()}\r\n\uFEFF{File.ReadAllText(_tls.AuthorityFile)}");
        await using var cluster = await LocalCluster.StartAsync(1, [.. _tls.Options, $"--trusted-ca-file={file}"]);
        await using var client = ChildProcess.Start("openssl", ["s_client", "-connect", $"127.0.0.1:{cluster.Members[0].ClientPort}"]);
        await client.WaitForExitAsync();
        Assert.Matches("CA names\nCN ?= ?other\nCN ?= ?test authority", client.Output);
    }

    private IEnumerable<GeneratedChain> Generate(int authorities, int anchor) =>
        from kind in Enum.GetValues<ChainKind>()
        from sendsRoot in (bool[])[false, true]
        select new GeneratedChain(kind, authorities, anchor, sendsRoot, $"http://{_issuers.LocalEndpoint}/ca");

    /// <summary>curl resumes the session of the first connection if the server lets it.</summary>
    private async Task<string> GetTwiceAsync(LocalCluster cluster)
    {
        string[] request = ["--output", "/dev/null", $"{cluster.Members[0].PeerUrl}/members"];
        await using var curl = ChildProcess.Start("curl",
        [
            "--silent", "--insecure", "--http1.1", "--noproxy", "*", "--header", "Connection: close", "--cert", ChainFile,
            "--write-out", "%{http_code} ", .. request, .. request,
        ]);
        await curl.WaitForExitAsync();
        return curl.Output.Trim();
    }
}
