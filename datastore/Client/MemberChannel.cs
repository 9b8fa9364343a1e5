// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Client.Connections;

namespace Raft.Client;

/// <summary>How to connect to one port of a member.</summary>
/// <param name="Url">With TLS, the member's certificate must be valid for its host.</param>
public sealed record MemberChannel(Uri Url)
{
    /// <summary>The IP address to dial instead of the host, whose DNS record may not exist yet.</summary>
    public string? Address { get; init; }

    /// <summary>Called for each new connection, so that renewed certificates take effect without a restart.</summary>
    public Func<SslClientAuthenticationOptions> ReadTls { get; init; } = new ClientCertificates().Read;

    public PasswordLogin? Login { get; init; }

    /// <summary>The time for TCP and TLS. It starts once the host's name has been looked up.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Null means no limit. The default exceeds the highest value of <c>--max-request-bytes</c>.</summary>
    public int? ResponseBytesMax { get; init; } = 136 * 1024 * 1024;

    /// <summary>Returns null unless the text is an http or https URL.</summary>
    public static Uri? ParseUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" ? url : null;

    /// <summary>Creates a channel, which connects on its first call.</summary>
    public GrpcChannel Open()
    {
        var options = new GrpcChannelOptions
        {
            HttpHandler = CreateHandler(),
            DisposeHttpClient = true,
            MaxReceiveMessageSize = ResponseBytesMax,
        };
        GrpcChannel? channel = null;
        if (Login is { } login)
        {
            options.UnsafeUseInsecureChannelCallCredentials = true; // the user has chosen the scheme
            options.Credentials = ChannelCredentials.Create(
                Url.Scheme == Uri.UriSchemeHttps ? ChannelCredentials.SecureSsl : ChannelCredentials.Insecure,
                CallCredentials.FromInterceptor(login.CreateInterceptor(() => new(channel!))));
        }

        return channel = GrpcChannel.ForAddress(Url, options);
    }

    /// <summary>Creates a client for the port's other routes, such as <c>/metrics</c>.</summary>
    public HttpClient OpenHttp()
    {
        var handler = CreateHandler();
        (handler.AutomaticDecompression, handler.AllowAutoRedirect) = (DecompressionMethods.GZip, false);

        // Without TLS, etcd takes all of HTTP/2 for gRPC.
        var version = Url.Scheme == Uri.UriSchemeHttps ? HttpVersion.Version20 : HttpVersion.Version11;
        return new(handler) { BaseAddress = Url, DefaultRequestVersion = version };
    }

    private SocketsHttpHandler CreateHandler() => new()
    {
        ConnectCallback = (_, token) => ConnectAsync(token),
        // An operator can have 1,000 clusters, each of which it queries only every few minutes.
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(15),
        // Snapshots and hashes have no deadline, or a distant one, so only pings detect a failed machine.
        KeepAlivePingDelay = TimeSpan.FromSeconds(10),
        KeepAlivePingTimeout = TimeSpan.FromSeconds(20),
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        InitialHttp2StreamWindowSize = 4 * 1024 * 1024,
        UseProxy = false,
        UseCookies = false,
    };

    private async ValueTask<Stream> ConnectAsync(CancellationToken cancellation)
    {
        var addresses = await HostLookup.System.ResolveAsync(Address ?? Url.IdnHost, cancellation);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(ConnectTimeout);
        try
        {
            return await ConnectAsync(addresses, timeout.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new SocketException((int)SocketError.TimedOut, $"no connection within {ConnectTimeout.TotalSeconds} s");
        }
    }

    private async ValueTask<Stream> ConnectAsync(IPAddress[] addresses, CancellationToken cancellation)
    {
        var stream = new NetworkStream(await HostDialer.ConnectAsync(addresses, Url.Port, cancellation), ownsSocket: true);
        if (Url.Scheme == Uri.UriSchemeHttp)
            return stream;

        // The handler skips its own handshake if it receives an SslStream.
        var secured = new SslStream(stream);
        try
        {
            var tls = ReadTls();
            (tls.TargetHost, tls.ApplicationProtocols, tls.AllowTlsResume) = (Url.IdnHost, [SslApplicationProtocol.Http2], false);
            await secured.AuthenticateAsClientAsync(tls, cancellation);
            return secured;
        }
        catch
        {
            await secured.DisposeAsync();
            throw;
        }
    }
}
