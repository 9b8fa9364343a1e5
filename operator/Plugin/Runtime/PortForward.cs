// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using k8s;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>Forwards a loopback port to a port of a pod.</summary>
/// <remarks>
/// <c>kubectl port-forward</c> also reads the pod. For a caller who may only forward ports, each connection is a WebSocket through
/// <c>kubectl proxy</c> instead, which ignores <c>proxy-url</c> for these.
/// </remarks>
internal sealed class PortForward(IDisposable server, int port) : IDisposable
{
    private const int BufferBytes = 32 * 1024;

    public int Port => port;

    /// <param name="starting">Limits the time for the start. Only <paramref name="stop"/> ends the connections.</param>
    public static async Task<PortForward> StartAsync(
        ResourceApi api, string pod, int podPort, CancellationToken starting, CancellationToken stop)
    {
        try
        {
            var kubectl = await api.Kubectl.ServeAsync(
                ["port-forward", $"--namespace={api.Namespace}", "--address=127.0.0.1", $"pod/{pod}", $":{podPort}"],
                starting);
            return new(kubectl, int.Parse(kubectl.Banner.Split(':', ' ')[3], CultureInfo.InvariantCulture)); // Forwarding from IP:PORT
        }
        catch (PluginException error) when (error.Message.Contains("cannot get resource \"pods\"", StringComparison.Ordinal))
        {
            // Open the first connection now, so that a missing permission is reported as such.
            var first = await OpenAsync(api, pod, podPort, starting);
            var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            _ = AcceptAsync(listener, first, () => OpenAsync(api, pod, podPort, stop), stop);
            return new(listener, ((IPEndPoint)listener.LocalEndpoint).Port);
        }
    }

    public void Dispose() => server.Dispose();

    private static async Task<WebSocket> OpenAsync(ResourceApi api, string pod, int podPort, CancellationToken stop)
    {
        var socket = new ClientWebSocket();
        socket.Options.AddSubProtocol(WebSocketProtocol.V4BinaryWebsocketProtocol);
        var path = $"api/v1/namespaces/{api.Namespace}/pods/{Uri.EscapeDataString(pod)}/portforward?ports={podPort}";
        try
        {
            await socket.ConnectAsync(new Uri($"ws://localhost/{path}"), api.Client.HttpClient, stop);
            return socket;
        }
        catch (WebSocketException error)
        {
            throw new PluginException($"it must be running, and you need get and create on pods/portforward ({error.Message})");
        }
    }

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

    private static async Task AcceptAsync(TcpListener listener, WebSocket first, Func<Task<WebSocket>> openAsync, CancellationToken stop)
    {
        using (first)
        {
            for (var isFirst = true; ; isFirst = false)
                _ = RelayAsync(await listener.AcceptTcpClientAsync(stop), isFirst ? Task.FromResult(first) : openAsync(), stop);
        }
    }
}
