// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Grpc.Net.Client;
using Raft.AgentApi;
using Raft.Protocol.Connections;

namespace Raft.Agent.Members;

/// <summary>
/// Creates channels that read the TLS files for each new connection, so that renewed certificates take effect without a restart.
/// </summary>
internal static class MemberChannel
{
    /// <summary>Maximum message size in bytes. It exceeds the highest value that a member accepts for <c>--max-request-bytes</c>.</summary>
    private const int MessageBytesMax = 136 * 1024 * 1024;

    /// <param name="tlsDirectory">
    /// Without <c>ca.crt</c>, the channel trusts the system's root certificates. Without <c>tls.crt</c>, it does not present a client
    /// certificate.
    /// </param>
    public static GrpcChannel Create(AgentEndpoint endpoint, string? tlsDirectory)
    {
        if (!Uri.TryCreate(endpoint.Url, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
        {
            throw new AgentException(
                AgentFailureReason.InvalidTask, $"Invalid URL '{endpoint.Url}': expected http://host:port or https://host:port.");
        }

        var handler = new SocketsHttpHandler
        {
            ConnectCallback = (_, token) => ConnectAsync(url, endpoint.Address, tlsDirectory, token),
            ConnectTimeout = TimeSpan.FromSeconds(10),
            // Snapshot calls have no deadline, so keepalive pings are the only way to detect a failed node.
            KeepAlivePingDelay = TimeSpan.FromSeconds(10),
            KeepAlivePingTimeout = TimeSpan.FromSeconds(20),
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            InitialHttp2StreamWindowSize = 4 * 1024 * 1024,
            UseProxy = false,
        };
        return GrpcChannel.ForAddress(url, new GrpcChannelOptions
        {
            HttpHandler = handler,
            DisposeHttpClient = true,
            MaxReceiveMessageSize = MessageBytesMax,
        });
    }

    private static async ValueTask<Stream> ConnectAsync(Uri url, string? address, string? tlsDirectory, CancellationToken cancellationToken)
    {
        var stream = await HostDialer.ConnectAsync(address ?? url.IdnHost, url.Port, cancellationToken);
        if (url.Scheme == Uri.UriSchemeHttp)
            return stream;

        // The handler skips its own handshake if it receives an SslStream.
        var secured = new SslStream(stream);
        try
        {
            await secured.AuthenticateAsClientAsync(ReadTlsOptions(url.IdnHost, tlsDirectory), cancellationToken);
            return secured;
        }
        catch
        {
            await secured.DisposeAsync();
            throw;
        }
    }

    private static SslClientAuthenticationOptions ReadTlsOptions(string host, string? directory)
    {
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
            AllowTlsResume = false,
            CertificateChainPolicy = TrustedAuthorities.CreateSystemPolicy(),
        };
        if (directory is null)
            return options;

        var authorities = Path.Combine(directory, "ca.crt");
        if (File.Exists(authorities))
        {
            var trusted = new X509Certificate2Collection();
            trusted.ImportFromPem(PemText.Read(authorities));
            new TrustedAuthorities(trusted, "ca.crt").ApplyTo(options);
        }

        var certificate = Path.Combine(directory, "tls.crt");
        if (File.Exists(certificate))
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(PemText.Read(certificate));
            options.ClientCertificateContext = SslStreamCertificateContext.Create(
                PemText.ReadPair(certificate, Path.Combine(directory, "tls.key")), chain, offline: true);
        }

        return options;
    }
}
