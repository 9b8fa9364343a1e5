// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Net.Sockets;
using Grpc.Net.Client;
using Raft.Operator.Planning;

namespace Raft.Operator.Effects.Members;

/// <summary>The connections to a member's client port and peer port. <see cref="Bootstrap"/> is served only on the peer port.</summary>
internal sealed class MemberClient : IDisposable
{
    private readonly GrpcChannel _clientPort;
    private readonly GrpcChannel _peerPort;
    private volatile bool _hasStream;

    /// <summary>Creates the channels. They connect on their first call.</summary>
    /// <param name="host">DNS name in the member's certificates.</param>
    /// <param name="address">
    /// IP address of the pod. The channels do not resolve <paramref name="host"/>, because a new pod's DNS record may not exist yet.
    /// </param>
    /// <param name="credentials">Credentials for both ports, or null if the cluster does not use TLS.</param>
    public MemberClient(string host, string address, MemberCredentials? credentials)
    {
        _clientPort = CreateChannel(host, address, ClusterNames.ClientPort, credentials?.Client);
        _peerPort = CreateChannel(host, address, ClusterNames.PeerPort, credentials?.Peer);
        Bootstrap = new(_peerPort);
        Cluster = new(_clientPort);
        Maintenance = new(_clientPort);
        Status = new(_clientPort);
    }

    /// <summary>Reads and sets the identity of the member.</summary>
    public Protocol.V1.Bootstrap.BootstrapClient Bootstrap { get; }

    /// <summary>Reads and changes the membership of the cluster.</summary>
    public Protocol.Etcd.Cluster.ClusterClient Cluster { get; }

    /// <summary>Reports the identity and the state of the member.</summary>
    public Protocol.V1.MemberStatus.MemberStatusClient Status { get; }

    /// <summary>Transfers leadership and disarms alarms.</summary>
    public Protocol.Etcd.Maintenance.MaintenanceClient Maintenance { get; }

    /// <summary>Whether <see cref="LeaderWatches"/> has a stream open on this connection.</summary>
    public bool HasStream
    {
        get => _hasStream;
        set => _hasStream = value;
    }

    public void Dispose()
    {
        _clientPort.Dispose();
        _peerPort.Dispose();
    }

    private static GrpcChannel CreateChannel(string host, string address, int port, TlsCredentials? credentials)
    {
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = TimeSpan.FromSeconds(2),
            // Close idle connections early: there can be 1,000 clusters, and a settled cluster is queried only every few minutes.
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(15),
            ConnectCallback = (_, token) => ConnectAsync(address, port, token),
        };
        if (credentials is not null)
            handler.SslOptions = new SslClientAuthenticationOptions
            {
                ClientCertificateContext = credentials.Certificate,
                CertificateChainPolicy = credentials.CreateChainPolicy(),
            };
        return GrpcChannel.ForAddress(
            $"{(credentials is null ? "http" : "https")}://{host}:{port}",
            new GrpcChannelOptions { HttpHandler = handler, DisposeHttpClient = true });
    }

    private static async ValueTask<Stream> ConnectAsync(string address, int port, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address, port, cancellationToken).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
