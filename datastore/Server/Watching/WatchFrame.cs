// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Server.Metrics;

namespace Raft.Server.Watching;

/// <summary>
/// An <c>etcdserverpb.WatchResponse</c> with encoded events. Each event is encoded only once, however many clients watch its key.
/// </summary>
/// <param name="Head">All fields except the events.</param>
/// <param name="Events">The <c>WatchResponse.events</c> fields, each encoded with its tag.</param>
internal sealed record WatchFrame(WatchResponse Head, IReadOnlyList<ReadOnlyMemory<byte>> Events) : ISizedMessage
{
    public static Marshaller<WatchFrame> Marshaller { get; } = new(
        static (frame, context) => frame.Write(context),
        static _ => throw new NotSupportedException("The server only writes this message."));

    public int CalculateSize()
    {
        var bytes = Head.CalculateSize();
        foreach (var field in Events)
        {
            bytes += field.Length;
        }

        return bytes;
    }

    private void Write(SerializationContext context)
    {
        context.SetPayloadLength(CalculateSize());
        var writer = context.GetBufferWriter();
        Head.WriteTo(writer);
        foreach (var field in Events)
        {
            writer.Write(field.Span);
        }

        context.Complete();
    }
}
