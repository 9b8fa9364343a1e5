// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Raft.Server.Options;

namespace Raft.Server.Connections;

/// <summary>
/// Listens on the client ports while the member starts, so that clients wait in the kernel's queue. Each refused connection would
/// lengthen a client's backoff. A slow start closes the ports again, so that clients use another member. Thread-safe.
/// </summary>
/// <remarks>The peer port stays closed, because the other members learn from its refusals that this one is down.</remarks>
internal sealed class EarlyPorts : IDisposable
{
    public static readonly TimeSpan HoldTime = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<EndPoint, Socket> _sockets = [];
    private readonly ITimer _timer;

    public EarlyPorts(ServerOptions options, TimeProvider time)
    {
        foreach (var url in options.ListenClientUrls.Concat(options.ListenClientHttpUrls))
        {
            if (url is { IsUnixSocket: false, Port: not 0 })
                TryListen(url.ListenEndPoint);
        }

        _timer = time.CreateTimer(_ => Close(), state: null, HoldTime, Timeout.InfiniteTimeSpan);
    }

    public bool Holds(EndPoint endpoint)
    {
        lock (_lock)
            return _sockets.ContainsKey(endpoint);
    }

    /// <summary>Returns the socket that is already listening, with its waiting connections, or else a new one.</summary>
    public Socket Take(EndPoint endpoint)
    {
        lock (_lock)
            return _sockets.Remove(endpoint, out var socket) ? socket : ConnectionSetup.CreateListenSocket(endpoint);
    }

    public void Dispose()
    {
        _timer.Dispose();
        Close();
    }

    private void TryListen(EndPoint endpoint)
    {
        Socket? socket = null;
        try
        {
            socket = ConnectionSetup.CreateListenSocket(endpoint);
            socket.Listen();
            _sockets.Add(endpoint, socket);
        }
        catch (SocketException)
        {
            socket?.Dispose(); // ListenCheck reports the cause
        }
    }

    private void Close()
    {
        lock (_lock)
        {
            foreach (var socket in _sockets.Values)
                socket.Dispose();
            _sockets.Clear();
        }
    }
}
