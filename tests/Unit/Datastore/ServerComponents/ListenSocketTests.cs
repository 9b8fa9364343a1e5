// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Raft.Server.Connections;

namespace Raft.ServerComponents.Tests;

public sealed class ListenSocketTests
{
    [Fact]
    public void An_accepted_connection_probes_a_silent_client_after_30_seconds()
    {
        using var listener = ConnectionSetup.CreateListenSocket(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        using var client = new TcpClient();
        client.Connect((IPEndPoint)listener.LocalEndPoint!);

        using var accepted = listener.Accept();

        Assert.NotEqual(0, accepted.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.Equal(30, accepted.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
    }
}
