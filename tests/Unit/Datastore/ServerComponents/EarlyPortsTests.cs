// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Raft.Processes;
using Raft.Server;
using Raft.Server.Connections;
using Raft.Server.Options;

namespace Raft.ServerComponents.Tests;

public sealed class EarlyPortsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly IPEndPoint _client = new(IPAddress.Loopback, FreePort.Take()), _peer = new(IPAddress.Loopback, FreePort.Take());

    private ServerOptions Options => new() { ListenClientUrls = [new($"http://{_client}")], ListenPeerUrls = [new($"http://{_peer}")] };

    [Fact]
    public void A_client_that_connects_during_the_start_is_served_after_it()
    {
        using var ports = new EarlyPorts(Options, _time);
        using var client = Connect(_client);
        client.Client.Send([7]);
        ListenCheck.Ensure(Options, ports);

        using var listener = ports.Take(_client);
        listener.Listen();
        _time.Advance(EarlyPorts.HoldTime);

        using var accepted = new NetworkStream(listener.Accept(), ownsSocket: true);
        Assert.Equal(7, accepted.ReadByte());
    }

    [Fact]
    public void A_slow_start_sends_clients_away_until_it_has_ended()
    {
        using var ports = new EarlyPorts(Options, _time);
        using var waiting = Connect(_client);

        _time.Advance(EarlyPorts.HoldTime);

        Assert.Throws<SocketException>(() => waiting.Client.Receive(new byte[1]));
        using var listener = ports.Take(_client);
        listener.Listen();
        using var later = Connect(_client);
    }

    [Fact]
    public void The_peer_port_refuses_connections_during_the_start()
    {
        using var ports = new EarlyPorts(Options, _time);

        Assert.Equal(SocketError.ConnectionRefused, Assert.Throws<SocketException>(() => Connect(_peer)).SocketErrorCode);
    }

    [Fact]
    public void A_port_of_another_process_is_reported_with_its_flag()
    {
        using var other = new TcpListener(_client);
        other.Start();
        using var ports = new EarlyPorts(Options, _time);

        var error = Assert.Throws<CannotStartException>(() => ListenCheck.Ensure(Options, ports));

        Assert.Equal($"--listen-client-urls: cannot listen on http://{_client}: another process is already using it", error.Message);
    }

    private static TcpClient Connect(IPEndPoint endpoint) => new("127.0.0.1", endpoint.Port);
}
