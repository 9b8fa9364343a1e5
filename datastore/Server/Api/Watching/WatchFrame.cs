// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Server.Calls.Metrics;

namespace Raft.Server.Api.Watching;

/// <summary>
/// An <c>etcdserverpb.WatchResponse</c> with encoded events. Each event is encoded only once, however many clients watch its key.
/// </summary>
/// <param name="Head">All fields except the events.</param>
/// <param name="Events">The <c>WatchResponse.events</c> fields, each encoded with its tag.</param>
internal sealed record WatchFrame(WatchResponse Head, IReadOnlyList<byte[]> Events) : ISizedMessage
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

    /// <param name="target">Has the length that <see cref="CalculateSize"/> returns.</param>
    public void Encode(Span<byte> target)
    {
        for (var i = Events.Count - 1; i >= 0; i--)
        {
            Events[i].CopyTo(target[^Events[i].Length..]);
            target = target[..^Events[i].Length];
        }

        Head.WriteTo(target);
    }

    private void Write(SerializationContext context)
    {
        var bytes = CalculateSize();
        context.SetPayloadLength(bytes);
        var writer = context.GetBufferWriter();
        Encode(writer.GetSpan(bytes)[..bytes]);
        writer.Advance(bytes);
        context.Complete();
    }
}
