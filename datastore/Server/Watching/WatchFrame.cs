// SPDX-License-Identifier: Apache-2.0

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
        for (var i = 0; i < Events.Count; i++)
        {
            bytes += Events[i].Length;
        }

        return bytes;
    }

    private void Write(SerializationContext context)
    {
        var bytes = CalculateSize();
        context.SetPayloadLength(bytes);

        // Ask for the memory once, because each request takes a lock of the HTTP/2 stream.
        var writer = context.GetBufferWriter();
        var rest = writer.GetSpan(bytes)[..bytes];
        for (var i = Events.Count - 1; i >= 0; i--)
        {
            Events[i].Span.CopyTo(rest[^Events[i].Length..]);
            rest = rest[..^Events[i].Length];
        }

        Head.WriteTo(rest);
        writer.Advance(bytes);

        context.Complete();
    }
}
