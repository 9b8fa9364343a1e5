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
/// <param name="view">Provides the large values that the event refers to. Null if the event has none.</param>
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
        ? _withPrevious ??= Encode(source.Previous.Span)
        : _withoutPrevious ??= Encode(previous: default);

    private byte[] Encode(ReadOnlySpan<byte> previous)
    {
        var isDelete = source.Type == Event.Types.EventType.Delete;
        var length = (isDelete ? 2 : 0) + PairFieldLength(source.Pair.Span) + (previous.IsEmpty ? 0 : PairFieldLength(previous));
        var field = GC.AllocateUninitializedArray<byte>(FieldLength(length));
        var target = field.AsSpan();
        WriteTagAndLength(ref target, EventsTag, length);
        if (isDelete)
        {
            target[0] = TypeTag;
            target[1] = (byte)Event.Types.EventType.Delete;
            target = target[2..];
        }

        WritePair(ref target, PairTag, source.Pair.Span);
        if (!previous.IsEmpty)
            WritePair(ref target, PreviousTag, previous);
        return field;
    }

    private static int FieldLength(int bytes) => 1 + CodedOutputStream.ComputeLengthSize(bytes) + bytes;

    private static int PairFieldLength(ReadOnlySpan<byte> pair) => FieldLength(new StoredPair(pair).CompleteLength);

    private void WritePair(ref Span<byte> target, byte tag, ReadOnlySpan<byte> encoded)
    {
        var pair = new StoredPair(encoded);
        var length = pair.CompleteLength;
        WriteTagAndLength(ref target, tag, length);
        if (pair.IsReference)
            LargeValues.Copy(view!.Ordered, pair.ValuePosition, target[..length], rangeKeys: 1);
        else
            encoded.CopyTo(target);
        target = target[length..];
    }

    private static void WriteTagAndLength(ref Span<byte> target, byte tag, int length)
    {
        target[0] = tag;
        target = target[1..];
        StoredPair.WriteVarint(ref target, (ulong)length);
    }
}
