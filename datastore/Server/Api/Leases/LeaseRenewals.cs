// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Api.Leases;

/// <summary>
/// Processes the lease renewals on one stream concurrently and responds in request order. Concurrent renewals share a ReadIndex round,
/// whereas sequential processing would need one round per renewal.
/// </summary>
/// <param name="startAsync">Waits until a renewal may start, and returns it.</param>
internal sealed class LeaseRenewals(
    IAsyncStreamReader<LeaseKeepAliveRequest> requests, IServerStreamWriter<LeaseKeepAliveResponse> responses,
    Func<LeaseKeepAliveRequest, CancellationToken, ValueTask<Task<LeaseKeepAliveResponse>>> startAsync)
{
    /// <summary>Maximum number of renewals in flight. At this limit, the server stops reading requests.</summary>
    public const int InFlightMax = 256;

    /// <summary>Maximum number of responses that are buffered before a flush.</summary>
    private const int UnflushedMax = 64;

    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);
    private static readonly WriteOptions Flushed = new();

    private readonly Channel<Task<LeaseKeepAliveResponse>> _inFlight = Channel.CreateBounded<Task<LeaseKeepAliveResponse>>(
        new BoundedChannelOptions(InFlightMax) { SingleReader = true, SingleWriter = true });

    /// <summary>Runs until the client has closed its request stream and received all responses.</summary>
    /// <exception cref="RpcException">A renewal was rejected. All earlier responses have been sent.</exception>
    /// <exception cref="OperationCanceledException">The stream was canceled.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var receiving = ReceiveAsync(ended.Token);
        try
        {
            await RespondAsync(ended.Token);
        }
        finally
        {
            await ended.CancelAsync();
            await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReceiveAsync(CancellationToken cancellation)
    {
        Exception? problem = null;
        try
        {
            while (await requests.MoveNext(cancellation))
            {
                await _inFlight.Writer.WaitToWriteAsync(cancellation);
                _inFlight.Writer.TryWrite(await startAsync(requests.Current, cancellation));
            }
        }
        catch (Exception error)
        {
            problem = error;
        }

        _inFlight.Writer.Complete(problem);
    }

    private async Task RespondAsync(CancellationToken cancellation)
    {
        var unflushed = 0;
        while (await _inFlight.Reader.WaitToReadAsync(cancellation))
        {
            while (_inFlight.Reader.TryRead(out var renewal))
            {
                var response = await renewal.WaitAsync(cancellation);
                var moreFollows = unflushed < UnflushedMax && _inFlight.Reader.TryPeek(out var next) && next.IsCompletedSuccessfully;
                unflushed = moreFollows ? unflushed + 1 : 0;
                responses.WriteOptions = moreFollows ? Buffered : Flushed;
                await responses.WriteAsync(response, CancellationToken.None); // canceling would reset the stream, without a status
            }
        }
    }
}
