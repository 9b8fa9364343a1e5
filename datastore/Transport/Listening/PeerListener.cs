// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Raft.Transport.Connections;

namespace Raft.Transport.Listening;

/// <summary>Creates listeners for plaintext peer endpoints. Kestrel creates the listeners for all other endpoints.</summary>
internal sealed class PeerListenerFactory(PeerConnectionHandler handler, IOptions<SocketTransportOptions> options, ILoggerFactory loggers)
    : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    private readonly Dictionary<EndPoint, IConnectionLimit?> _endpoints = new(ReferenceEqualityComparer.Instance);

    public void Add(EndPoint endpoint, IConnectionLimit? limit) => _endpoints.Add(endpoint, limit);

    public bool CanBind(EndPoint endpoint) => _endpoints.ContainsKey(endpoint);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        Socket socket;
        try
        {
            socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
            socket.Listen(options.Value.Backlog);
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(error.Message, error); // Kestrel adds the address to the message
        }

        var kestrel = new SocketConnectionContextFactory(new(), loggers.CreateLogger<SocketConnectionContextFactory>());
        return new(new PeerListener(socket, handler, kestrel, _endpoints[endpoint]));
    }
}

/// <summary>
/// Accepts connections on a plaintext peer endpoint. Each peer connection gets a dedicated thread, which reduces latency (see
/// <see cref="PeerSocketStream"/>). All other connections, and those beyond <see cref="ThreadsMax"/>, are passed to Kestrel.
/// </summary>
internal sealed class PeerListener : IConnectionListener
{
    private const int ThreadsMax = 64;

    /// <summary>How long to wait for the preface. Peers send it immediately after connecting.</summary>
    private static readonly TimeSpan PrefaceTimeout = TimeSpan.FromSeconds(1);

    private readonly Socket _socket;
    private readonly PeerConnectionHandler _handler;
    private readonly SocketConnectionContextFactory _kestrel;
    private readonly Channel<ConnectionContext> _kestrelConnections = Channel.CreateUnbounded<ConnectionContext>();
    private readonly IConnectionLimit? _limit;
    private readonly Task _accepting;
    private int _threads;

    public PeerListener(Socket socket, PeerConnectionHandler handler, SocketConnectionContextFactory kestrel, IConnectionLimit? limit)
    {
        (_socket, _handler, _kestrel, _limit, EndPoint) = (socket, handler, kestrel, limit, socket.LocalEndPoint!);
        _accepting = AcceptConnectionsAsync();
    }

    public EndPoint EndPoint { get; }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await _kestrelConnections.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false)
        && _kestrelConnections.Reader.TryRead(out var connection)
            ? connection
            : null;

    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        _socket.Dispose();
        await _accepting.ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await UnbindAsync().ConfigureAwait(false);
        _kestrel.Dispose();
    }

    private async Task AcceptConnectionsAsync()
    {
        while (true)
        {
            try
            {
                var socket = await _socket.AcceptAsync().ConfigureAwait(false);
                socket.NoDelay = true;
                Serve(socket);
            }
            catch (Exception error)
                when (error is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
            {
                _kestrelConnections.Writer.TryComplete();
                return;
            }
            catch (SocketException)
            {
                // The caller has already disconnected, or this process has too many open files.
                await Task.Delay(10).ConfigureAwait(false);
            }
        }
    }

    private void Serve(Socket socket)
    {
        if (_limit?.TryAcquire(socket.RemoteEndPoint) == false)
        {
            socket.Dispose();
            return;
        }

        if (Interlocked.Increment(ref _threads) > ThreadsMax)
        {
            Interlocked.Decrement(ref _threads);
            PassToKestrel(socket);
            return;
        }

        new Thread(() => DetectProtocol(socket)) { IsBackground = true, Name = "peer" }.Start();
    }

    private void DetectProtocol(Socket socket)
    {
        try
        {
            if (TryReadPreface(socket))
            {
                _ = ServeMemberAsync(socket);
                return;
            }

            PassToKestrel(socket);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            Close(socket); // the connection has failed, or this member is stopping
        }

        Interlocked.Decrement(ref _threads);
    }

    /// <summary>Reads the peer protocol preface. Returns false and consumes nothing if the connection starts with other data.</summary>
    private static bool TryReadPreface(Socket socket)
    {
        Span<byte> first = stackalloc byte[PeerConnection.Preface.Length];
        return socket.Poll(PrefaceTimeout, SelectMode.SelectRead)
            && socket.Receive(first, SocketFlags.Peek) == first.Length
            && first.SequenceEqual(PeerConnection.Preface)
            && socket.Receive(first) == first.Length;
    }

    private async Task ServeMemberAsync(Socket socket)
    {
        try
        {
            await _handler.ServeAsync(socket).ConfigureAwait(false);
        }
        finally
        {
            Close(socket);
            Interlocked.Decrement(ref _threads);
        }
    }

    private void PassToKestrel(Socket socket)
    {
        if (!_kestrelConnections.Writer.TryWrite(_kestrel.Create(socket)))
        {
            Close(socket);
        }
    }

    private void Close(Socket socket)
    {
        socket.Dispose();
        _limit?.Release();
    }
}
