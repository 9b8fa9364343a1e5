// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Fleets;

/// <summary>Like etcd's Go client, keeps a connection to every member, and sends each call over any that is up. Thread-safe.</summary>
internal sealed class AllEndpoints
{
    public static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    // The defaults of gRPC for Go.
    private const double BackoffFactor = 1.6, BackoffJitter = 0.2;
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromSeconds(1), ConnectTimeout = TimeSpan.FromSeconds(20);

    private readonly GrpcChannel?[] _connected;

    /// <param name="source">The client's own address, because a member keeps an account for each address.</param>
    /// <param name="end">Closes the connections.</param>
    public AllEndpoints(TlsCluster cluster, IPAddress source, CancellationToken end)
    {
        _connected = new GrpcChannel?[cluster.Members.Count];
        for (var index = 0; index < _connected.Length; index++)
            _ = StayConnectedAsync(cluster, index, source, end);
    }

    public bool HasAll => Array.TrueForAll(_connected, static channel => channel is not null);

    /// <summary>Depending on the moment at which its connection closes, a call fails in different ways.</summary>
    public static bool IsFailedCall(Exception error, CancellationToken end) => !end.IsCancellationRequested
        && error is RpcException or InvalidOperationException or IOException or OperationCanceledException or HttpRequestException;

    public async ValueTask<(int Index, GrpcChannel Channel)> PickAsync(CancellationToken end)
    {
        for (; ; await Task.Delay(RetryPause, end))
        {
            for (int first = Random.Shared.Next(_connected.Length), step = 0; step < _connected.Length; step++)
            {
                var index = (first + step) % _connected.Length;
                if (Volatile.Read(ref _connected[index]) is { } channel)
                    return (index, channel);
            }
        }
    }

    /// <summary>Repeats a call until it succeeds.</summary>
    public async Task<T> RetryAsync<T>(Func<GrpcChannel, AsyncUnaryCall<T>> call, Action? onFailure, CancellationToken end)
    {
        for (; ; await Task.Delay(RetryPause, end))
        {
            try
            {
                return await call((await PickAsync(end)).Channel);
            }
            catch (Exception error) when (IsFailedCall(error, end))
            {
                onFailure?.Invoke();
            }
        }
    }

    private async Task StayConnectedAsync(TlsCluster cluster, int index, IPAddress source, CancellationToken end)
    {
        for (var backoff = FirstBackoff; ; backoff *= BackoffFactor)
        {
            if (await TryConnectUntilClosedAsync(cluster, index, source, end))
                backoff = FirstBackoff / BackoffFactor;
            else
                await Task.Delay(backoff * (1 + (BackoffJitter * ((2 * Random.Shared.NextDouble()) - 1))), end);
        }
    }

    private async Task<bool> TryConnectUntilClosedAsync(TlsCluster cluster, int index, IPAddress source, CancellationToken end)
    {
        var port = cluster.Members[index].ClientPort;
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.Bind(new IPEndPoint(source, 0));
            await socket.ConnectAsync(IPAddress.Loopback, port, end);
            var deadline = DateTime.UtcNow + ConnectTimeout;
            using var stream = new TlsClientStream(socket, cluster.ClientContext);
            await stream.ShakeHandsAsync(end).WaitAsync(ConnectTimeout, end);
            var unused = stream;
            using var handler = new SocketsHttpHandler
            {
                UseProxy = false,
                PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,

                // The handler asks for another connection when the member has announced that it will close this one.
                ConnectCallback = (_, _) => Interlocked.Exchange(ref unused, null) is null
                    ? throw new IOException("The connection is closing.")
                    : new(stream),
            };

            // The stream is already encrypted.
            using var channel = GrpcChannel.ForAddress(
                $"http://127.0.0.1:{port}", new() { HttpHandler = handler, MaxReceiveMessageSize = null });
            var probe = new RangeRequest { Key = ByteString.CopyFromUtf8("probe"), Serializable = true };
            await new KV.KVClient(channel).RangeAsync(probe, deadline: deadline, cancellationToken: end);
            Volatile.Write(ref _connected[index], channel);
            await stream.Closed.WaitAsync(end);
            return true;
        }
        catch (Exception error) when (error is SocketException or TimeoutException || IsFailedCall(error, end))
        {
            return false;
        }
        finally
        {
            Volatile.Write(ref _connected[index], null);
        }
    }
}
