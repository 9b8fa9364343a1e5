// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;

namespace Raft.Serving.Watching;

/// <summary>
/// An event encoded as a <c>WatchResponse.events</c> field. All watchers share the encoded bytes; there is one variant with the previous
/// key-value pair and one without it.
/// </summary>
/// <param name="view">Provides a large previous value. Null if the event has none.</param>
internal sealed class EncodedEvent(StoreEvent source, StoreView? view)
{
    private const byte EventsTag = (11 << 3) | 2;
    private const byte TypeTag = 1 << 3;
    private const byte PairTag = (2 << 3) | 2;
    private const byte PreviousTag = (3 << 3) | 2;

    private byte[]? _withoutPrevious;
    private byte[]? _withPrevious;

    public long Revision => source.Revision;

    /// <summary>Returns the encoded field, including its tag.</summary>
    public byte[] GetField(bool withPrevious) => withPrevious && !source.Previous.IsEmpty
        ? _withPrevious ??= Encode((view is null ? source.Previous : LargeValues.Complete(view.Reader, source.Previous)).Span)
        : _withoutPrevious ??= Encode(previous: default);

    private byte[] Encode(ReadOnlySpan<byte> previous)
    {
        var isDelete = source.Type == Event.Types.EventType.Delete;
        var length = (isDelete ? 2 : 0) + FieldLength(source.Pair.Length) + (previous.IsEmpty ? 0 : FieldLength(previous.Length));
        var field = GC.AllocateUninitializedArray<byte>(FieldLength(length));
        var target = field.AsSpan();
        WriteTagAndLength(ref target, EventsTag, length);
        if (isDelete)
        {
            target[0] = TypeTag;
            target[1] = (byte)Event.Types.EventType.Delete;
            target = target[2..];
        }

        WriteField(ref target, PairTag, source.Pair.Span);
        if (!previous.IsEmpty)
            WriteField(ref target, PreviousTag, previous);
        return field;
    }

    private static int FieldLength(int bytes) => 1 + CodedOutputStream.ComputeLengthSize(bytes) + bytes;

    private static void WriteField(ref Span<byte> target, byte tag, ReadOnlySpan<byte> bytes)
    {
        WriteTagAndLength(ref target, tag, bytes.Length);
        bytes.CopyTo(target);
        target = target[bytes.Length..];
    }

    private static void WriteTagAndLength(ref Span<byte> target, byte tag, int length)
    {
        target[0] = tag;
        target = target[1..];
        StoredPair.WriteVarint(ref target, (ulong)length);
    }
}
