// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Server.Kestrel.Core;
using Raft.Server.Connections.Accepting;
using Raft.Server.Connections.Tls;
using Raft.Server.Limits;
using Raft.Server.Settings;
using Raft.Transport;

namespace Raft.Server.Connections;

/// <summary>Configures Kestrel's client, peer and metrics listeners.</summary>
internal static class ListenerConfiguration
{
    public static void Configure(KestrelServerOptions kestrel, ServerOptions options, CertificateFiles? client, CertificateFiles? peer)
    {
        // HttpPreface makes Kestrel treat a plaintext connection as TLS, so Kestrel must accept the http scheme on such a connection.
        kestrel.AllowAlternateSchemes = true;
        kestrel.AddServerHeader = false;
        kestrel.Limits.UseStreamLimits();
        kestrel.Limits.UseKeepAlive(options.KeepAliveInterval, options.KeepAliveTimeout);
        kestrel.AcceptHeadersOfEtcdClients();

        // Disable the minimum data rate. A client may leave one stream unread for a while, and closing the connection would abort all of
        // its streams. WatchLimits bounds the unsent events, and DeadClientDetector detects dead clients.
        kestrel.Limits.MinResponseDataRate = null;

        // The stream limit also bounds the number of small, unread responses per connection. CallLimiter no longer counts those calls,
        // because they have completed.
        kestrel.Limits.Http2.MaxStreamsPerConnection = Math.Min(options.MaxConcurrentStreams, options.Memory.OpenCalls);
        foreach (var (url, alsoServesHttp) in ListenOverlap.Bind(options.ListenClientUrls))
        {
            Listen(kestrel, url, Listeners.Client, client, HttpProtocols.Http1AndHttp2, alsoServesHttp);
        }

        foreach (var (url, alsoServesHttp) in ListenOverlap.Bind(options.ListenClientHttpUrls))
        {
            Listen(kestrel, url, Listeners.ClientHttp, client, HttpProtocols.Http1AndHttp2, alsoServesHttp);
        }

        foreach (var url in options.ListenPeerUrls)
        {
            Listen(kestrel, url, Listeners.Peer, peer, HttpProtocols.Http1AndHttp2);
        }

        foreach (var url in options.ListenMetricsUrls)
        {
            Listen(kestrel, url, Listeners.Metrics, url.Scheme == "https" ? client : null, HttpProtocols.Http1);
        }
    }

    private static void Listen(
        KestrelServerOptions kestrel, Uri url, Listeners listener, CertificateFiles? certificates, HttpProtocols protocols,
        bool alsoServesHttp = false)
    {
        void Configure(ListenOptions listen)
        {
            listen.Protocols = protocols;
            var limiter = kestrel.ApplicationServices.GetRequiredService<ConnectionLimiter>();
            var limit = listener switch { Listeners.Peer => limiter.Peers, Listeners.Metrics => limiter.Metrics, _ => limiter.Clients };
            limiter.Apply(listen, limit, url.Scheme == "https");
            if (listener != Listeners.Peer) // the peer protocol has a shorter timeout of its own
            {
                var silent = kestrel.ApplicationServices.GetRequiredService<SilentConnections>();
                DeadClientDetector.Use(listen, kestrel.ApplicationServices.GetRequiredService<ServerOptions>(), silent);
            }

            listen.UseGracefulClose();
            listen.Mark(listener);
            HandshakeTurns? turns = null; // peers and probes never wait behind clients
            if (listener is Listeners.Client or Listeners.ClientHttp)
            {
                turns = kestrel.ApplicationServices.GetRequiredService<HandshakeTurns>();
                kestrel.ApplicationServices.GetRequiredService<AcceptedConnections>().Track(listen);
            }

            if (alsoServesHttp)
            {
                listen.UseOptionalTls(handshake => certificates!.ForServer(protocols, handshake.Connection), turns);
            }
            else if (url.Scheme == "https")
            {
                listen.UseTls(handshake => certificates!.ForServer(protocols, handshake.Connection), turns);
            }

            if (listener == Listeners.Peer)
            {
                listen.UsePeerProtocol(isTls: url.Scheme == "https", limit);
            }

            if (!alsoServesHttp && url.Scheme != "https" && protocols == HttpProtocols.Http1AndHttp2)
            {
                listen.Use(next => connection => HttpPreface.DetectAsync(connection, next));
            }

            listen.AdaptHttp2(listener == Listeners.Client ? kestrel.ApplicationServices.GetRequiredService<IHandshakeHold>() : null);
        }

        if (url.IsUnixSocket)
        {
            kestrel.ListenUnixSocket(url.LocalPath, Configure);
        }
        else if (url.ListenAddress is { } address)
        {
            kestrel.Listen(address, url.Port, Configure);
        }
        else if (url.Port == 0)
        {
            kestrel.Listen(System.Net.IPAddress.Loopback, 0, Configure); // IPv4 and IPv6 would get different ports
        }
        else
        {
            kestrel.ListenLocalhost(url.Port, Configure); // SettingList accepts no other host names
        }
    }
}
