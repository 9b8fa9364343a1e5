// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.IO.Pipelines;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Raft.Server.Connections;

/// <summary>
/// Serves HTTP/2 (gRPC) and HTTP/1.1 (gateway, health, metrics) on one port without TLS, as etcd does. An HTTP/2 client starts with a fixed
/// preface (RFC 9113, section 3.4). Kestrel selects the protocol from the TLS connection features (ALPN), so this class emulates those
/// features when it detects the preface.
/// </summary>
/// <remarks>Tested by <c>ListenerTests</c>.</remarks>
internal static class HttpPreface
{
    /// <summary>The type of the first record that a TLS client sends (RFC 8446, section 5.1). No HTTP request starts with it.</summary>
    private const byte TlsHandshake = 22;

    /// <summary>Timeout for receiving the connection preface, which prevents clients from holding idle connections open.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private static ReadOnlySpan<byte> Start => "PRI "u8;

    /// <param name="tls">Serves connections that start with a TLS handshake, if the port also accepts TLS.</param>
    public static async Task DetectAsync(ConnectionContext connection, ConnectionDelegate next, ConnectionDelegate? tls = null)
    {
        var closing = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed, closing);
        timeout.CancelAfter(Timeout);
        var input = connection.Transport.Input;
        while (true)
        {
            ReadResult read;
            try
            {
                read = await input.ReadAsync(timeout.Token);
            }
            catch (Exception error) when (error is OperationCanceledException or IOException)
            {
                return; // the client disconnected or timed out, or this member is shutting down
            }

            var buffer = read.Buffer;
            var isDecided = buffer.Length >= Start.Length || read.IsCompleted || !StartsWithPreface(buffer);
            if (tls is not null && buffer.FirstSpan is [TlsHandshake, ..])
            {
                next = tls;
            }
            else if (isDecided && buffer.Length >= Start.Length && StartsWithPreface(buffer))
            {
                var feature = new NegotiatedHttp2();
                connection.Features.Set<ITlsConnectionFeature>(feature);
                connection.Features.Set<ITlsApplicationProtocolFeature>(feature);
            }
            else if (isDecided)
            {
                connection.Transport = new HalfClosedInput(connection.Transport);
            }

            input.AdvanceTo(buffer.Start, isDecided ? buffer.Start : buffer.End);
            if (isDecided)
            {
                await next(connection);
                return;
            }
        }
    }

    private static bool StartsWithPreface(ReadOnlySequence<byte> buffer)
    {
        Span<byte> first = stackalloc byte[Start.Length];
        var length = (int)Math.Min(buffer.Length, first.Length);
        buffer.Slice(0, length).CopyTo(first);
        return first[..length].SequenceEqual(Start[..length]);
    }

    private sealed class NegotiatedHttp2 : ITlsConnectionFeature, ITlsApplicationProtocolFeature
    {
        public ReadOnlyMemory<byte> ApplicationProtocol { get; } = "h2"u8.ToArray();

        public X509Certificate2? ClientCertificate { get; set; }

        public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) =>
            Task.FromResult<X509Certificate2?>(null);
    }
}
