// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Raft.Server.Connections.Accepting;
using Raft.Server.Connections.Tls;

namespace Raft.Server.Connections;

/// <summary>Configures Kestrel to accept the same requests as etcd and to close connections in the same way.</summary>
internal static class ConnectionSetup
{
    /// <summary>Maximum size of a request's metadata, in bytes. The limit is advertised to clients in the HTTP/2 SETTINGS frame.</summary>
    public const int MetadataBytesMax = 1024 * 1024;

    /// <summary>
    /// Maximum number of headers per request. The time to parse a repeated header is quadratic, and Kestrel parses up to twice this number
    /// before it rejects the request. With a limit of 10,000, an unauthenticated request of 20 kB took two seconds of CPU time.
    /// </summary>
    public const int MetadataCountMax = 1_000;

    /// <remarks>Tested by <c>MetadataTests</c>.</remarks>
    public static void AcceptHeadersOfEtcdClients(this KestrelServerOptions kestrel)
    {
        kestrel.RequestHeaderEncodingSelector = HostEncoding.Selector;
        kestrel.Limits.MaxRequestHeaderCount = MetadataCountMax;
        kestrel.Limits.MaxRequestHeadersTotalSize = MetadataBytesMax;

        // Keep the per-header limit above the total limit. Kestrel closes the whole connection if a single header is too large, but rejects
        // only the request if the total is too large.
        kestrel.Limits.Http2.MaxRequestHeaderFieldSize = 2 * MetadataBytesMax;
    }

    /// <summary>Tunes Kestrel's limits for long-lived streams and large messages.</summary>
    public static void UseStreamLimits(this KestrelServerLimits limits)
    {
        limits.MinRequestBodyDataRate = null;
        limits.MaxRequestBodySize = null;
        limits.Http2.InitialConnectionWindowSize = 8 * 1024 * 1024;
        limits.Http2.InitialStreamWindowSize = 4 * 1024 * 1024;
        limits.Http2.MaxFrameSize = 256 * 1024;
    }

    /// <summary>As in etcd, 0 for either time disables pings. Kestrel and gRPC both have a minimum of one second.</summary>
    public static void UseKeepAlive(this KestrelServerLimits limits, TimeSpan interval, TimeSpan timeout)
    {
        if (interval > TimeSpan.Zero && timeout > TimeSpan.Zero)
        {
            limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(Math.Max(1, interval.TotalSeconds));
            limits.Http2.KeepAlivePingTimeout = TimeSpan.FromSeconds(Math.Max(1, timeout.TotalSeconds));
        }
    }

    /// <summary>Closes connections gracefully (see <see cref="GracefulConnection"/>). Call this before TLS is enabled.</summary>
    public static void UseGracefulClose(this ListenOptions listen) =>
        listen.Use(next => connection => GracefulConnection.ServeAsync(connection, next));

    /// <summary>Makes HTTP/2 connections open, run and close as those of etcd do. Call this last.</summary>
    /// <param name="hold">Null unless the port serves clients.</param>
    public static void AdaptHttp2(this ListenOptions listen, IHandshakeHold? hold) => listen.Use(next => connection =>
    {
        if (connection.Features.Get<ITlsApplicationProtocolFeature>()?.ApplicationProtocol.Span.SequenceEqual("h2"u8) != true)
            return next(connection);
        var input = new UnsentResetFilter(connection.Transport, TimeProvider.System);
        connection.Transport = input;
        ReuseNotice.Remove(connection);
        return hold is null ? next(connection) : ServeClientAsync(connection, next, input, hold);
    });

    /// <summary>
    /// Enables TLS and sends <c>close_notify</c> before closing a connection. Clients report an error if this alert is missing.
    /// </summary>
    /// <param name="turns">Null if handshakes never wait for each other.</param>
    public static void UseTls(
        this ListenOptions listen, Func<TlsHandshakeCallbackContext, SslServerAuthenticationOptions> options, HandshakeTurns? turns)
    {
        var tls = new TlsHandshakeCallbackOptions { OnConnection = handshake => new(options(handshake)) };
        if (turns is not null)
        {
            tls.HandshakeTimeout = TimeSpan.FromDays(1); // it includes the wait for a turn, and cannot be turned off
            listen.Use(next => connection => ShakeHandsInTurnsAsync(connection, next, turns));
        }

        listen.UseHttps(tls);
        listen.Use(next => async connection =>
        {
            connection.Features.Get<HandshakeInput>()?.EndHandshake();
            var stream = connection.Features.GetRequiredFeature<ISslStreamFeature>().SslStream;
            _ = RecordBuffers.TryReleaseWhenIdle(stream);
            try
            {
                await next(connection);
            }
            finally
            {
                await AnnounceEndAsync(stream);
            }
        });
    }

    /// <summary>Serves connections with and without TLS on one port.</summary>
    public static void UseOptionalTls(
        this ListenOptions listen, Func<TlsHandshakeCallbackContext, SslServerAuthenticationOptions> options, HandshakeTurns? turns)
    {
        // Kestrel builds the middleware from the last to the first, so the plain path is known when the first one is built.
        ConnectionDelegate? plain = null;
        listen.Use(tls => connection => HttpPreface.DetectAsync(connection, plain!, tls));
        listen.UseTls(options, turns);
        listen.Use(next => plain = next);
    }

    private static async Task ServeClientAsync(
        ConnectionContext connection, ConnectionDelegate next, UnsentResetFilter input, IHandshakeHold hold)
    {
        if (await hold.WaitAsync(connection, input))
            await CloseAnnouncement.ServeAsync(connection, next);
    }

    private static async Task ShakeHandsInTurnsAsync(ConnectionContext connection, ConnectionDelegate tls, HandshakeTurns turns)
    {
        var closing = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested;
        var input = new HandshakeInput(connection.Transport, turns, TimeProvider.System, closing);
        connection.Transport = input;
        connection.Features.Set(input);
        try
        {
            await tls(connection);
        }
        finally
        {
            input.EndHandshake();
        }
    }

    private static async Task AnnounceEndAsync(SslStream stream)
    {
        try
        {
            await stream.ShutdownAsync();
        }
        catch (Exception error) when (error is IOException or InvalidOperationException)
        {
            // Skip close_notify if the connection is broken or a response is still being written.
        }
    }
}
