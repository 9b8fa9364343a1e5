// SPDX-License-Identifier: Apache-2.0

using Etcdserverpb;
using Grpc.Core;
using Grpc.Net.Client;

namespace Recipes;

/// <summary>Sends calls to one member, and repeats a call on the next member if it fails. Thread-safe.</summary>
internal sealed class Connection(IEnumerable<Uri> endpoints) : IDisposable
{
    private static readonly TimeSpan RepeatDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>Makes a member that is cut off end its calls, which would otherwise wait for as long as the fault lasts.</summary>
    private static readonly Metadata RequireLeader = new() { { "hasleader", "true" } };

    private readonly List<GrpcChannel> _channels = [.. endpoints.Select(Open)];
    private int _current;

    public Task<RangeResponse> RangeAsync(RangeRequest request, CancellationToken stop = default) =>
        RepeatAsync((channel, options) => new KV.KVClient(channel).RangeAsync(request, options).ResponseAsync, stop);

    /// <summary>Send only a transaction that cannot take effect twice, or that does no harm if it does.</summary>
    public Task<TxnResponse> TxnAsync(TxnRequest request, CancellationToken stop = default) =>
        RepeatAsync((channel, options) => new KV.KVClient(channel).TxnAsync(request, options).ResponseAsync, stop);

    /// <summary>Repeats a call until it succeeds. That must be safe, because a failed attempt may have taken effect.</summary>
    /// <exception cref="RpcException">The cluster has rejected the request.</exception>
    /// <exception cref="OperationCanceledException">The token was canceled.</exception>
    public async Task<T> RepeatAsync<T>(Func<ChannelBase, CallOptions, Task<T>> call, CancellationToken stop = default)
    {
        while (true)
        {
            var used = Volatile.Read(ref _current);
            try
            {
                return await call(_channels[used], new(RequireLeader, cancellationToken: stop));
            }
            catch (Exception error) when (IsTemporary(error))
            {
                stop.ThrowIfCancellationRequested();
                var cause = error is RpcException { Status.Detail: var detail } ? detail : error.Message;
                await Console.Error.WriteLineAsync($"repeating after an error from {_channels[used].Target}: {cause}");

                // Calls that fail together move on by only one member.
                Interlocked.CompareExchange(ref _current, (used + 1) % _channels.Count, used);
                await Task.Delay(RepeatDelay, stop);
            }
        }
    }

    public void Dispose() => _channels.ForEach(channel => channel.Dispose());

    /// <summary>A write to a stream whose connection has broken throws an <see cref="IOException"/>, without a status.</summary>
    private static bool IsTemporary(Exception error) => error is IOException or RpcException
    {
        StatusCode: StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Cancelled or StatusCode.DataLoss
            or StatusCode.Internal or StatusCode.Unknown or StatusCode.ResourceExhausted,
    };

    private static GrpcChannel Open(Uri endpoint) => GrpcChannel.ForAddress(endpoint, new()
    {
        // The default of 4 MiB is too small for a page of large values, or for the events of a large revision.
        MaxReceiveMessageSize = null,
        DisposeHttpClient = true,

        // By default, the delay between attempts to connect grows to two minutes.
        MaxReconnectBackoff = TimeSpan.FromSeconds(1),

        // Without pings, a call to a machine that has died would wait forever.
        HttpHandler = new SocketsHttpHandler
        {
            ConnectTimeout = TimeSpan.FromSeconds(3),
            KeepAlivePingDelay = TimeSpan.FromSeconds(10),
            KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
        },
    });
}
