// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using k8s;
using k8s.Autorest;
using Raft.Operator.Planning;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>Forwards a loopback port to the client port of a pod, with one WebSocket to the API server per connection.</summary>
/// <remarks>The client library's demultiplexer has only blocking streams with unbounded buffers.</remarks>
internal sealed class PortForward : IDisposable
{
    private const int BufferBytes = 32 * 1024;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public static async Task<PortForward> StartAsync(ResourceApi api, string pod, CancellationToken stop)
    {
        // Open the first connection now, so that a missing permission is reported as such.
        var first = await OpenAsync();
        var forward = new PortForward();
        forward._listener.Start();
        _ = forward.AcceptAsync(first, OpenAsync, stop);
        return forward;

        async Task<WebSocket> OpenAsync()
        {
            try
            {
                return await api.Client.WebSocketNamespacedPodPortForwardAsync(
                    pod, api.Namespace, [ClusterNames.ClientPort], WebSocketProtocol.V4BinaryWebsocketProtocol, cancellationToken: stop);
            }
            catch (Exception error) when (error is WebSocketException or HttpOperationException)
            {
                throw new PluginException(
                    $"cannot connect to {pod}; it must be running, and you need get and create on pods/portforward ({error.Message})");
            }
        }
    }

    public void Dispose() => _listener.Dispose();

    private static async Task RelayAsync(TcpClient client, Task<WebSocket> opening, CancellationToken stop)
    {
        using var local = client;
        using var remote = await opening;
        local.NoDelay = true;
        await Task.WhenAny(SendAsync(local.GetStream(), remote, stop), ReceiveAsync(remote, local.GetStream(), stop));
    }

    /// <summary>Each message starts with its channel, which is 0 for data.</summary>
    private static async Task SendAsync(NetworkStream local, WebSocket remote, CancellationToken stop)
    {
        var buffer = new byte[BufferBytes];
        while (await local.ReadAsync(buffer.AsMemory(1), stop) is > 0 and var count)
            await remote.SendAsync(buffer.AsMemory(0, 1 + count), WebSocketMessageType.Binary, endOfMessage: true, stop);
    }

    /// <summary>The first message of the data channel only repeats the port.</summary>
    private static async Task ReceiveAsync(WebSocket remote, NetworkStream local, CancellationToken stop)
    {
        var (channel, dataMessages) = (new byte[1], 0);
        while (remote.State == WebSocketState.Open)
        {
            await using var message = WebSocketStream.CreateReadableMessageStream(remote);
            var isData = await message.ReadAsync(channel, stop) == 1 && channel[0] == 0 && dataMessages++ > 0;
            await message.CopyToAsync(isData ? local : Stream.Null, stop);
        }
    }

    private async Task AcceptAsync(WebSocket first, Func<Task<WebSocket>> openAsync, CancellationToken stop)
    {
        using (first)
        {
            for (var isFirst = true; ; isFirst = false)
                _ = RelayAsync(await _listener.AcceptTcpClientAsync(stop), isFirst ? Task.FromResult(first) : openAsync(), stop);
        }
    }
}
