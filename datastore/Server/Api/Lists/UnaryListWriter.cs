// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Calls.Wire;
using Raft.Server.Limits;

namespace Raft.Server.Api.Lists;

/// <summary>
/// Writes the one message of <c>Range</c>. Encoded messages can be concatenated, so the header, each part and the tail are written as
/// responses with some of the fields.
/// </summary>
internal sealed class UnaryListWriter(HttpContext context) : ListWriter
{
    private readonly PipeWriter _body = context.Response.BodyWriter;
    private bool _isSmall;

    /// <summary>The bytes that the message still lacks.</summary>
    private long _missing;

    public override bool NeedsLength => true;

    public override Task StartAsync(ResponseHeader header, long bytes)
    {
        var head = new RangeResponse { Header = header };
        var length = head.CalculateSize() + bytes;
        if (length > int.MaxValue)
        {
            throw new RpcException(LimitErrors.MessageTooLarge);
        }

        (_missing, _isSmall) = (bytes, length < ResponseBudget.LargeBytes);
        context.Response.Headers.ContentType = GrpcContentType.Default;
        return StartMessageAsync(head, (int)length);
    }

    public override Task WriteAsync(ReadOnlyMemory<byte> bytes, RangeResponse? tail, CancellationToken aborted)
    {
        _missing -= bytes.Length + (tail?.CalculateSize() ?? 0);
        if (tail is null ? _missing <= 0 : _missing != 0)
        {
            context.Abort();
            throw new InvalidOperationException("The list does not have the length that its first scan has measured.");
        }

        MessageFrame.WriteWhole(_body, bytes.Span);
        tail?.WriteTo(_body);

        // A small response is sent together with its status.
        return _isSmall ? Task.CompletedTask : MessageFrame.FlushAsync(_body);
    }

    /// <summary>
    /// Pads the message. Clients report the status of a call only if its message is complete and valid, and they need that status to try
    /// another member. The padding needs no permit, because it is written in small steps.
    /// </summary>
    public override async Task FailAsync()
    {
        var deadline = Call.Of(context).Deadline;
        while (_missing > 0)
        {
            var bytes = (int)(_missing < 2 * ResponseBudget.LargeBytes ? _missing : ResponseBudget.LargeBytes);
            if (deadline.HasLeft)
            {
                context.Abort();
                return;
            }

            Pad(_body, bytes);
            _missing -= bytes;
            if (await _body.FlushAsync() is { IsCompleted: true } or { IsCanceled: true })
            {
                return;
            }
        }
    }

    /// <summary>Repeats <c>more = true</c>, in two bytes or in three.</summary>
    private static void Pad(PipeWriter writer, int bytes)
    {
        const byte MoreTag = RangeResponse.MoreFieldNumber << 3;
        ReadOnlySpan<byte> shortField = [MoreTag, 1], longField = [MoreTag, 0x81, 0];
        var padding = writer.GetSpan(bytes)[..bytes];
        MemoryMarshal.Cast<byte, ushort>(padding).Fill(MemoryMarshal.Read<ushort>(shortField));
        if (int.IsOddInteger(bytes))
        {
            longField.CopyTo(padding[^longField.Length..]);
        }

        writer.Advance(bytes);
    }

    private async Task StartMessageAsync(RangeResponse head, int length)
    {
        await context.Response.StartAsync();
        MessageFrame.WritePrefix(_body, length);
        head.WriteTo(_body);
    }
}
