// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Tls;

/// <summary>Tests the turns of handshakes, and the chains that a member remembers.</summary>
public sealed class CrowdTests : IDisposable
{
    private readonly TlsFolder _tls = new();
    private readonly TestAuthority _clients = new("client authority");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _clients.Dispose();
        _tls.Dispose();
    }

    [Fact]
    public async Task Many_clients_connect_at_once_while_others_have_stopped_in_their_handshakes()
    {
        await using var cluster = await StartAsync();
        var url = new Uri(cluster.Members[0].ClientUrl);
        var stopped = Enumerable.Range(0, 100).Select(_ => new TcpClient(url.Host, url.Port)).ToList();

        // This starts a handshake record. If each one kept a turn until its timeout, the others would wait for minutes.
        stopped.ForEach(client => client.GetStream().Write([22, 3, 1, 2, 0, 1]));
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async _ =>
        {
            using var channel = Connect(url.OriginalString);
            await new Maintenance.MaintenanceClient(channel).StatusAsync(new(), null, DateTime.UtcNow.AddSeconds(45), Stop);
        }));

        Assert.Equal(0, await cluster.Members[0].Process!.TerminateAsync());
        stopped.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task A_certificate_that_the_client_port_has_accepted_is_refused_by_the_peer_port()
    {
        await using var cluster = await StartAsync();
        using var client = Connect(cluster.Members[0].ClientUrl);
        using var peer = Connect(cluster.Members[0].PeerUrl);
        await new Maintenance.MaintenanceClient(client).StatusAsync(new());

        await Assert.ThrowsAsync<RpcException>(() => new Bootstrap.BootstrapClient(peer).IdentityAsync(new()).ResponseAsync);
    }

    private async Task<LocalCluster> StartAsync()
    {
        await File.WriteAllTextAsync(_tls.GetPath("clients.crt"), _clients.Certificate.ExportCertificatePem(), Stop);
        _clients.Issue(_tls.GetPath(""), "client");
        return await LocalCluster.StartAsync(size: 1, [.. _tls.Options, $"--trusted-ca-file={_tls.GetPath("clients.crt")}"]);
    }

    private GrpcChannel Connect(string url)
    {
        var certificate = X509Certificate2.CreateFromPemFile(_tls.GetPath("client.crt"), _tls.GetPath("client.key"));
        var handler = new SocketsHttpHandler
        {
            SslOptions = new()
            {
                ClientCertificateContext = System.Net.Security.SslStreamCertificateContext.Create(certificate, null, offline: true),
                CertificateChainPolicy = TlsFolder.Trust(_tls.Authority),
            },
        };
        return GrpcChannel.ForAddress(url, new() { HttpHandler = handler, DisposeHttpClient = true });
    }
}
