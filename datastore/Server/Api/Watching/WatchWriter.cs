// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;
using Raft.Server.Calls.Admission.Watches;
using Raft.Server.Calls.Metrics;
using Raft.Server.Calls.Wire;
using Raft.Server.Limits;

namespace Raft.Server.Api.Watching;

/// <summary>Writes the responses of one watch stream. Small responses are flushed in batches, and large responses in chunks.</summary>
/// <param name="interruption">
/// Ends the stream even within a response. A deadline and the announcement of a stop do not, so that the client gets a status.
/// </param>
internal sealed class WatchWriter(
    IServerStreamWriter<WatchFrame> responses, ServerCallContext context, WatchScheduler scheduler, CallerAccounts accounts,
    LimitTable limits, CancellationToken interruption)
{
    /// <summary>The number of bytes that the stream writes before it yields to other work.</summary>
    private const int BytesPerYield = 16 * 1024;

    private const int BufferBytesMin = 4 * 1024, BufferBytesMax = 64 * 1024;

    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);
    private static readonly WriteOptions Flushed = new();

    private readonly PipeWriter _body = context.GetHttpContext().Response.BodyWriter;
    private readonly MethodMetrics? _metrics =
        context.GetHttpContext().RequestServices.GetRequiredService<GrpcMetrics>().Find(context.GetHttpContext());

    private long _unflushedBytes;
    private long _bytesSinceYield;

    /// <summary>The bytes that a stream may write ahead of its client. A client that stops reading holds them.</summary>
    private int BufferBytes =>
        (int)Math.Clamp(limits.UnsentEventMemory.Capacity / 2 / Math.Max(1, accounts.Streams), BufferBytesMin, BufferBytesMax);

    /// <param name="moreFollows">Whether another response is ready. If so, this response may stay in the buffer.</param>
    /// <param name="cancellation">Ends the stream before this response.</param>
    public async Task WriteAsync(WatchFrame frame, bool moreFollows, CancellationToken cancellation)
    {
        var bytes = frame.CalculateSize();
        _bytesSinceYield += bytes;
        if (_bytesSinceYield > BytesPerYield)
        {
            _bytesSinceYield = 0;
            await scheduler.YieldAsync(cancellation);
        }

        cancellation.ThrowIfCancellationRequested();
        if (frame.Events.Count == 0)
        {
            // The first response has no events, so gRPC sends the headers. Its writer costs too much for the others.
            responses.WriteOptions = CountAsBuffered(bytes, moreFollows) ? Buffered : Flushed;
            await responses.WriteAsync(frame, interruption);
            return;
        }

        _metrics?.Sent(bytes);
        if (bytes > BufferBytes)
        {
            await WriteInChunksAsync(frame, bytes);
            _unflushedBytes = 0;
            return;
        }

        // Ask for the memory once, because each request takes a lock of the HTTP/2 stream.
        var target = _body.GetSpan(MessageFrame.PrefixBytes + bytes);
        MessageFrame.FormatPrefix(target, bytes);
        frame.Encode(target.Slice(MessageFrame.PrefixBytes, bytes));
        _body.Advance(MessageFrame.PrefixBytes + bytes);
        if (!CountAsBuffered(bytes, moreFollows))
        {
            await _body.FlushAsync(interruption);
        }
    }

    /// <summary>Returns whether a response may stay in the buffer.</summary>
    private bool CountAsBuffered(int bytes, bool moreFollows)
    {
        var isBuffered = moreFollows && _unflushedBytes + bytes <= BufferBytes;
        _unflushedBytes = isBuffered ? _unflushedBytes + bytes : 0;
        return isBuffered;
    }

    /// <summary>
    /// Applies backpressure within a response. With a whole copy for each stream, sending a 1.5 MiB event to 10,000 streams would need
    /// 15 GiB.
    /// </summary>
    private async Task WriteInChunksAsync(WatchFrame frame, int bytes)
    {
        // A client cannot read a status after a partial message, so an interrupted write resets the stream.
        await using var reset = interruption.Register(context.GetHttpContext().Abort);
        MessageFrame.WritePrefix(_body, bytes);
        frame.Head.WriteTo(_body);
        var unwritten = bytes;
        var free = BeginChunk(unwritten);
        foreach (var field in frame.Events)
        {
            var rest = field.AsMemory();
            while (rest.Length > free)
            {
                _body.Write(rest.Span[..free]);
                rest = rest[free..];
                unwritten -= free;
                await _body.FlushAsync(interruption);
                await scheduler.YieldAsync(interruption);
                free = BeginChunk(unwritten);
            }

            _body.Write(rest.Span);
            free -= rest.Length;
            unwritten -= rest.Length;
        }

        await _body.FlushAsync(interruption);
    }

    /// <summary>Asks for the memory of a whole chunk, which would otherwise consist of many small blocks. Returns its size.</summary>
    private int BeginChunk(int unwritten)
    {
        var bytes = Math.Min(unwritten, BufferBytes);
        _body.GetSpan(bytes);
        return bytes;
    }
}
