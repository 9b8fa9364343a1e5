// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Bystander;

/// <summary>A user, and the address from which it connects. Members keep an account for each of the two.</summary>
internal sealed record User(string Name, IPAddress Address)
{
    public static User Quiet { get; } = new("quiet", IPAddress.Parse("127.0.0.2"));

    public static User Busy { get; } = new("busy", IPAddress.Parse("127.0.0.3"));

    public static User Root { get; } = new("root", IPAddress.Parse("127.0.0.4"));

    public string Password => $"password of {Name}";

    /// <summary>The prefix below which the user may write.</summary>
    public string Prefix => $"{Name}/";

    /// <summary>Returns the same user on one of many machines.</summary>
    public User OnMachine(byte network, int number) =>
        this with { Address = new([127, network, (byte)(number / 250), (byte)(1 + (number % 250))]) };

    /// <summary>Opens a new connection and logs in. All calls on the channel carry the token.</summary>
    public async Task<(GrpcChannel Channel, string Token)> LogInAsync(string url, CancellationToken end)
    {
        var http = new HttpClient(new SocketsHttpHandler { ConnectCallback = ConnectAsync }) { Timeout = Timeout.InfiniteTimeSpan };
        var channel = GrpcChannel.ForAddress(url, new() { HttpClient = http, DisposeHttpClient = true, MaxReceiveMessageSize = null });
        try
        {
            var login = await new Auth.AuthClient(channel).AuthenticateAsync(
                new() { Name = Name, Password = Password }, cancellationToken: end);
            http.DefaultRequestHeaders.Add("token", login.Token);
            return (channel, login.Token);
        }
        catch
        {
            channel.Dispose();
            throw;
        }
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken end)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.Bind(new IPEndPoint(Address, 0));
            await socket.ConnectAsync(IPAddress.Loopback, context.DnsEndPoint.Port, end);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
