// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Raft.Server.Connections;

namespace Raft.ServerComponents.Tests;

public sealed class ListenSocketTests
{
    [Fact]
    public void An_accepted_connection_probes_a_silent_client_after_30_seconds_and_does_not_give_up_before_the_timeout()
    {
        var sockets = new ListenSockets(TimeSpan.FromMinutes(5), TimeProvider.System);
        using var listener = sockets.Create(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        using var client = new TcpClient();
        client.Connect((IPEndPoint)listener.LocalEndPoint!);

        using var accepted = listener.Accept();

        Assert.NotEqual(0, accepted.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.Equal(30, accepted.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
        var interval = (int)accepted.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval)!;
        var probes = (int)accepted.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount)!;
        Assert.Equal(300, interval * probes);
    }
}
