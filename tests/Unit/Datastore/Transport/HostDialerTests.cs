// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Raft.Client.Connections;

namespace Raft.Transport.Tests;

public sealed class HostDialerTests
{
    private static readonly IPAddress Silent = IPAddress.Parse("127.0.0.2"), Closed = IPAddress.Parse("127.0.0.3");

    [Fact]
    public async Task Passes_over_addresses_that_are_silent_or_refuse()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var open = new TcpListener(IPAddress.Loopback, 0);
        open.Start();
        var port = ((IPEndPoint)open.LocalEndpoint).Port;

        // A listener with a full queue drops further attempts, as a firewall does.
        using var full = new TcpListener(Silent, port);
        full.Start(backlog: 0);
        using var queued = await HostDialer.ConnectAsync([Silent], port, timeout.Token);
        await Until.TrueAsync("the queue is full", full.Pending);

        using var socket = await HostDialer.ConnectAsync([Silent, Closed, IPAddress.Loopback], port, timeout.Token);

        Assert.Equal(IPAddress.Loopback, ((IPEndPoint)socket.RemoteEndPoint!).Address.MapToIPv4());
        var refusal = await Assert.ThrowsAsync<SocketException>(() => HostDialer.ConnectAsync([Closed, Closed], port, timeout.Token));
        Assert.Equal(SocketError.ConnectionRefused, refusal.SocketErrorCode);
    }
}
