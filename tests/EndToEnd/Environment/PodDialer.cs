// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using k8s;
using k8s.Models;

namespace Raft.EndToEnd.Tests.Environment;

/// <summary>
/// Connects to pods from outside the cluster: directly if this machine has a route to them, otherwise through the API server,
/// like <c>kubectl port-forward</c>.
/// </summary>
internal sealed class PodDialer(Kubernetes client, bool forward)
{
    /// <summary>Connects to a port of a pod.</summary>
    /// <exception cref="SocketException">The pod has no address or refuses the connection.</exception>
    public async ValueTask<Stream> DialAsync(V1Pod pod, int port, CancellationToken stop)
    {
        if (pod.Status?.PodIP is not { Length: > 0 } address)
            throw new SocketException((int)SocketError.AddressNotAvailable);
        return forward ? await ForwardAsync(pod, port, stop) : await ConnectAsync(address, port, stop);
    }

    public static async Task<Stream> ConnectAsync(string address, int port, CancellationToken stop)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address, port, stop);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task<Stream> ForwardAsync(V1Pod pod, int port, CancellationToken stop)
    {
        var socket = await client.WebSocketNamespacedPodPortForwardAsync(
            pod.Name(), pod.Namespace(), [port], WebSocketProtocol.V4BinaryWebsocketProtocol, cancellationToken: stop);
        var demultiplexer = new StreamDemuxer(socket, StreamType.PortForward, ownsSocket: true);
        demultiplexer.Start();
        return new ForwardedStream(demultiplexer.GetStream((byte?)0, (byte?)0), demultiplexer);
    }
}
