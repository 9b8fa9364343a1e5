// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Google.Protobuf;
using Raft.Client.Connections;
using Raft.Consensus;
using Raft.Protocol.V1;

namespace Raft.Transport.Connections;

/// <summary>Opens connections to peer URLs, using TLS if the scheme is https.</summary>
internal static class PeerDialer
{
    /// <summary>Maximum size of a discovery response, in bytes.</summary>
    private const int DiscoveryBytesMax = 1024 * 1024;

    /// <summary>Connects to a member and completes the handshake.</summary>
    /// <exception cref="PeerRejectedException">The peer rejected the connection.</exception>
    /// <exception cref="InvalidDataException">
    /// A different member or service accepted the connection, or the peer has lost its data.
    /// </exception>
    public static async Task<PeerConnection> OpenAsync(
        PeerRoute route, MemberId expected, PeerOptions options, CancellationToken cancellation)
    {
        var hello = new PeerFrame
        {
            ClusterId = options.ClusterId,
            From = options.Self.Value,
            To = expected.Value,
            DirectoryId = options.DirectoryId,
            Versions = PeerVersions.Own(options),
            History = options.Histories.Own,
            ExpectedDirectoryId = options.Directories.Of([expected]).GetValueOrDefault(expected.Value),
        };
        var (connection, reply) = await SendHelloAsync(route, hello, Handshake.FrameBytesMax, options, cancellation).ConfigureAwait(false);
        try
        {
            Handshake.CheckReply(reply, expected, options);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Requests the member list from the member at a URL. The caller need not belong to the cluster.</summary>
    /// <exception cref="PeerRejectedException">The member does not belong to a cluster.</exception>
    /// <exception cref="InvalidDataException">The service at the URL does not use the peer protocol.</exception>
    public static async Task<ClusterMembers> DiscoverAsync(string url, PeerOptions options, CancellationToken cancellation)
    {
        var request = new PeerFrame { Discovery = new() };
        var (connection, reply) = await SendHelloAsync(new(url), request, DiscoveryBytesMax, options, cancellation).ConfigureAwait(false);
        using (connection)
        {
            PeerVersions.Check(reply, options);
            Handshake.ThrowIfRejected(reply, MemberId.None, options);
            return reply?.Members ?? throw new InvalidDataException("the peer did not identify itself");
        }
    }

    /// <summary>Returns the versions of the member at a URL, even if it is incompatible. Returns null for other clusters.</summary>
    public static async Task<VersionRange?> AskVersionsAsync(string url, PeerOptions options, CancellationToken cancellation)
    {
        var request = new PeerFrame { Discovery = new() };
        var (connection, reply) = await SendHelloAsync(new(url), request, DiscoveryBytesMax, options, cancellation).ConfigureAwait(false);
        using (connection)
        {
            return reply is { MemberId: not 0 } && reply.ClusterId == options.ClusterId ? reply.Versions ?? PeerVersions.Unnamed : null;
        }
    }

    /// <summary>
    /// Returns the <see cref="DialResult.Certificates"/> that a new connection would have, if both sides accept them. Unlike after
    /// <see cref="OpenAsync"/>, the peer does not take this for a sign to probe in turn.
    /// </summary>
    public static async Task<string> ProbeCertificatesAsync(PeerRoute route, PeerOptions options, CancellationToken cancellation)
    {
        var request = new PeerFrame { Discovery = new() };
        var (connection, reply) = await SendHelloAsync(route, request, DiscoveryBytesMax, options, cancellation).ConfigureAwait(false);
        using (connection)
        {
            return reply is null ? throw new IOException("the peer has closed the connection") : connection.Dialed!.Certificates;
        }
    }

    /// <summary>
    /// Whether the connection was refused, which means that the host is reachable but no process is listening on the port.
    /// </summary>
    public static bool IsConnectionRefused(Exception error) => error is SocketException { SocketErrorCode: SocketError.ConnectionRefused };

    /// <summary>Connects, and exchanges the first frame in each direction.</summary>
    private static async Task<(PeerConnection Connection, PeerReply? Reply)> SendHelloAsync(
        PeerRoute route, PeerFrame hello, int replyBytesMax, PeerOptions options, CancellationToken cancellation)
    {
        var connection = await ConnectAsync(route, options, cancellation).ConfigureAwait(false);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(options.ConnectTimeout * 2);
        try
        {
            using var aborting = timeout.Token.UnsafeRegister(static connection => ((PeerConnection)connection!).Abort(), connection);
            await connection.WriteAsync(hello, withPreface: true).ConfigureAwait(false);
            return (connection, await connection.ReadAsync(PeerReply.Parser, replyBytesMax).ConfigureAwait(false));
        }
        catch (Exception error)
        {
            connection.Dispose();
            if (timeout.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                throw new TimeoutException("the peer accepted the connection but did not respond", error);
            }

            // Data from a different protocol shows up as an oversized frame or an invalid protobuf message.
            if (error is InvalidDataException or InvalidProtocolBufferException)
            {
                throw new InvalidDataException("the peer does not use the protocol of this member", error);
            }

            throw;
        }
    }

    /// <summary>The timeout starts after the lookup. Otherwise, one silent name server would prevent every connection.</summary>
    private static async Task<PeerConnection> ConnectAsync(PeerRoute route, PeerOptions options, CancellationToken cancellation)
    {
        var url = new Uri(route.Url);
        var started = Stopwatch.GetTimestamp();
        var addresses = route.Address is { } known
            ? [known]
            : await options.Lookup.ResolveAsync(url.IdnHost, cancellation).ConfigureAwait(false);
        var lookupTime = Stopwatch.GetElapsedTime(started);

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(options.ConnectTimeout);
        Stream? stream = null;
        try
        {
            var socket = await HostDialer.ConnectAsync(addresses, url.Port, timeout.Token).ConfigureAwait(false);
            stream = new NetworkStream(socket, ownsSocket: true);
            var dialed = new DialResult(((IPEndPoint)socket.RemoteEndPoint!).Address, lookupTime, Certificates: "");
            if (url.Scheme == Uri.UriSchemeHttps)
            {
                var tls = options.ClientTls();
                tls.CertificateChainPolicy ??= TrustedAuthorities.CreateSystemPolicy();
                tls.TargetHost = url.IdnHost;
                var secured = new SslStream(stream);
                stream = secured;
                await secured.AuthenticateAsClientAsync(tls, timeout.Token).ConfigureAwait(false);
                var own = tls.ClientCertificateContext?.TargetCertificate;
                dialed = dialed with { Certificates = $"{own?.GetCertHashString()} {secured.RemoteCertificate?.GetCertHashString()}" };
            }

            var connection = PeerConnection.Over(stream, options);
            connection.Dialed = dialed;
            return connection;
        }
        catch (Exception error)
        {
            if (stream is not null)
            {
                await stream.DisposeAsync().ConfigureAwait(false);
            }

            if (error is OperationCanceledException && !cancellation.IsCancellationRequested)
            {
                throw new TimeoutException($"no connection within {options.ConnectTimeout.TotalSeconds} s", error);
            }

            throw;
        }
    }
}
