// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;
using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Server.Calls;
using Raft.Server.Calls.Metrics;
using Raft.Server.Calls.Wire;

namespace Raft.Server.Api.Lists;

/// <summary>Writes each part as one message of <c>RangeStream</c>. As in etcd, the last one has the header and the tail.</summary>
internal sealed class StreamListWriter(HttpContext context, MethodMetrics? metrics) : ListWriter
{
    private const byte ResponseTag = (RangeStreamResponse.RangeResponseFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;

    private readonly PipeWriter _body = context.Response.BodyWriter;
    private ResponseHeader? _header;

    public override Task StartAsync(ResponseHeader header, long bytes)
    {
        _header = header;
        return context.Response.StartAsync();
    }

    public override Task WriteAsync(ReadOnlyMemory<byte> bytes, RangeResponse? tail, CancellationToken aborted)
    {
        var rest = tail is null ? null : new RangeResponse(tail) { Header = _header };
        var responseLength = bytes.Length + (rest?.CalculateSize() ?? 0);
        var messageLength = 1 + CodedOutputStream.ComputeLengthSize(responseLength) + responseLength;
        metrics?.Sent(messageLength);
        Call.Of(context).Bytes += messageLength;

        MessageFrame.WritePrefix(_body, messageLength);
        WriteFieldPrefix(responseLength);
        MessageFrame.WriteWhole(_body, bytes.Span);
        rest?.WriteTo(_body);
        return MessageFrame.FlushAsync(_body);
    }

    private void WriteFieldPrefix(int length)
    {
        var prefix = new byte[1 + CodedOutputStream.ComputeLengthSize(length)];
        using var output = new CodedOutputStream(prefix);
        output.WriteRawTag(ResponseTag);
        output.WriteLength(length);
        MessageFrame.WriteWhole(_body, prefix);
    }
}
