// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Raft.Server.Connections;

/// <summary>The sockets on which Kestrel listens.</summary>
/// <param name="deadClientTimeout">The kernel must not give up on a client sooner. Zero asks for the longest time that it permits.</param>
internal sealed class ListenSockets(TimeSpan deadClientTimeout, TimeProvider time)
{
    /// <summary>The interval of TCP's keep-alive probes, and the range of their number. Linux permits at most 127.</summary>
    private const int ProbeSeconds = 10, ProbesMin = 6, ProbesMax = 127;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(1);

    private readonly List<Socket> _sockets = [];

    /// <summary>
    /// Creates a listening socket whose connections inherit TCP keep-alive, with etcd's period. HTTP/1 has no pings, so the watch of a
    /// client that has vanished would otherwise stay until its next event.
    /// </summary>
    public Socket Create(EndPoint endpoint)
    {
        var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
        if (endpoint is IPEndPoint)
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 30);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, ProbeSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, CountProbes(deadClientTimeout));
        }

        _sockets.Add(socket);
        return socket;
    }

    /// <summary>
    /// Waits until Kestrel has accepted the connections that the kernel has completed, but at most for the notice of a stop. Closing a
    /// port resets them, although their clients may have sent a request.
    /// </summary>
    public async Task WaitForEmptyBacklogsAsync()
    {
        var startedAt = time.GetTimestamp();
        while (_sockets.Exists(HasBacklog) && time.GetElapsedTime(startedAt) < CloseAnnouncement.Notice)
            await Task.Delay(PollInterval, time);
    }

    private static bool HasBacklog(Socket socket) => socket.Poll(TimeSpan.Zero, SelectMode.SelectRead);

    private static int CountProbes(TimeSpan timeout) =>
        timeout == TimeSpan.Zero ? ProbesMax : (int)Math.Clamp(Math.Ceiling(timeout.TotalSeconds / ProbeSeconds), ProbesMin, ProbesMax);
}
