// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Raft.Transport.Connections;

namespace Raft.Transport.Listening;

/// <summary>
/// Serves incoming peer connections. The peer protocol shares a port with the Bootstrap gRPC service, so the first bytes determine the
/// protocol: connections without the <see cref="PeerConnection"/> preface are passed to Kestrel's HTTP/2 implementation.
/// </summary>
internal sealed class PeerConnectionHandler(PeerEndpoint endpoint, ILogger<PeerConnectionHandler> logger)
{
    /// <summary>Options used to reject connections while no member is running.</summary>
    private static readonly PeerOptions DefaultOptions = new() { ClusterId = 0, Self = default };

    /// <summary>The part of the preface that is the same in all protocol versions.</summary>
    private static ReadOnlySpan<byte> ProtocolName => PeerConnection.Preface[..5];

    /// <summary>Serves a connection that Kestrel has accepted.</summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        string? preface;
        using (var timeout = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed, endpoint.Closed))
        {
            timeout.CancelAfter(endpoint.HandshakeTimeout);
            try
            {
                preface = await ReadPrefaceAsync(connection.Transport.Input, timeout.Token).ConfigureAwait(false);
            }
            catch (Exception error) when (error is OperationCanceledException or IOException)
            {
                return; // the connection has failed, or the timeout has elapsed
            }
        }

        if (preface is null)
        {
            await next(connection).ConfigureAwait(false);
            return;
        }

        var address = connection.RemoteEndPoint?.ToString() ?? "";
        var (input, output) = (connection.Transport.Input, connection.Transport.Output);
        await ServeAsync(address, preface, options => new(input, output, CancelPending, options)).ConfigureAwait(false);

        // Canceling pending I/O is enough, because Kestrel closes the connection when ServeAsync returns.
        void CancelPending()
        {
            input.CancelPendingRead();
            output.CancelPendingFlush();
        }
    }

    /// <summary>Serves a connection accepted by <see cref="PeerListener"/>, which has already consumed the preface.</summary>
    public async Task ServeAsync(Socket socket)
    {
        var address = socket.RemoteEndPoint?.ToString() ?? "";
        await ServeAsync(address, PeerConnection.PrefaceText, options => PeerConnection.Over(new PeerSocketStream(socket), options))
            .ConfigureAwait(false);
    }

    private async Task ServeAsync(string address, string preface, Func<PeerOptions, PeerConnection> open)
    {
        var member = endpoint.Member;
        using var connection = open(member?.Options ?? DefaultOptions);
        using var aborting = endpoint.Closed.UnsafeRegister(static connection => ((PeerConnection)connection!).Abort(), connection);
        var session = new PeerSession(connection, member, address, endpoint.HandshakeTimeout, logger);
        await session.RunAsync(preface).ConfigureAwait(false);
    }

    /// <summary>
    /// Reads the preface, regardless of its version. Returns null and consumes nothing if the connection uses another protocol.
    /// </summary>
    private static async Task<string?> ReadPrefaceAsync(PipeReader input, CancellationToken cancellation)
    {
        while (true)
        {
            var read = await input.ReadAsync(cancellation).ConfigureAwait(false);
            var buffer = read.Buffer;
            var isOther = !StartsWithProtocolName(buffer) || (read.IsCompleted && buffer.Length < PeerConnection.Preface.Length);
            if (!isOther && buffer.Length >= PeerConnection.Preface.Length)
            {
                var preface = buffer.Slice(0, PeerConnection.Preface.Length);
                var text = Encoding.Latin1.GetString(preface.ToArray());
                input.AdvanceTo(preface.End);
                return text;
            }

            input.AdvanceTo(buffer.Start, isOther ? buffer.Start : buffer.End);
            if (isOther)
            {
                return null;
            }
        }
    }

    /// <summary>Whether the data received so far matches the protocol name.</summary>
    private static bool StartsWithProtocolName(ReadOnlySequence<byte> buffer)
    {
        Span<byte> first = stackalloc byte[ProtocolName.Length];
        var length = (int)Math.Min(buffer.Length, first.Length);
        buffer.Slice(0, length).CopyTo(first);
        return first[..length].SequenceEqual(ProtocolName[..length]);
    }
}
