// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Raft.Server.Admission;
using Raft.Server.Metrics;
using Raft.Server.Rpc;

namespace Raft.Server.Watching;

/// <summary>Writes the responses of one watch stream. Small responses are flushed in batches, and large responses in chunks.</summary>
internal sealed class WatchWriter(IServerStreamWriter<WatchFrame> responses, ServerCallContext context, WatchScheduler scheduler)
{
    /// <summary>
    /// Maximum size of buffered events, in bytes. Above this size, the server flushes the buffer, which applies backpressure if the client
    /// is slow.
    /// </summary>
    private const int UnflushedBytesMax = 64 * 1024;

    /// <summary>The number of bytes that the stream writes before it yields to other work.</summary>
    private const int BytesPerYield = 16 * 1024;

    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);
    private static readonly WriteOptions Flushed = new();

    private long _unflushedBytes;
    private long _bytesSinceYield;

    /// <param name="moreFollows">Whether another response is ready. If so, this response may stay in the buffer.</param>
    public async Task WriteAsync(WatchFrame frame, bool moreFollows, CancellationToken cancellation)
    {
        var bytes = frame.CalculateSize();
        _bytesSinceYield += bytes;
        if (_bytesSinceYield > BytesPerYield)
        {
            _bytesSinceYield = 0;
            await scheduler.YieldAsync(cancellation);
        }

        if (bytes > UnflushedBytesMax)
        {
            await WriteInChunksAsync(frame, bytes, cancellation);
            _unflushedBytes = 0;
            return;
        }

        _unflushedBytes += bytes;
        var isFlushed = !moreFollows || _unflushedBytes > UnflushedBytesMax;
        responses.WriteOptions = isFlushed ? Flushed : Buffered;
        _unflushedBytes = isFlushed ? 0 : _unflushedBytes;
        await responses.WriteAsync(frame, cancellation);
    }

    /// <summary>
    /// Writes a response directly to the HTTP body. gRPC would copy the whole response before it applies backpressure, so sending a 1.5 MiB
    /// event to 10,000 streams would need 15 GiB.
    /// </summary>
    private async Task WriteInChunksAsync(WatchFrame frame, int bytes, CancellationToken cancellation)
    {
        var http = context.GetHttpContext();

        // A client cannot read a status after a partial message, so an interrupted write resets the stream.
        await using var reset = cancellation.Register(http.Abort);
        var body = http.Response.BodyWriter;
        http.RequestServices.GetRequiredService<GrpcMetrics>().Find(http)?.Sent(bytes);
        MessageFrame.WritePrefix(body, bytes);
        frame.Head.WriteTo(body);
        var free = UnflushedBytesMax;
        foreach (var field in frame.Events)
        {
            var rest = field;
            while (rest.Length > free)
            {
                body.Write(rest.Span[..free]);
                rest = rest[free..];
                free = UnflushedBytesMax;
                await body.FlushAsync(cancellation);
                await scheduler.YieldAsync(cancellation);
            }

            body.Write(rest.Span);
            free -= rest.Length;
        }

        await body.FlushAsync(cancellation);
    }
}
