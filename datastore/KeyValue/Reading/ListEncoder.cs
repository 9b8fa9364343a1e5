// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Reading;

/// <summary>Collects the pairs of a scan into parts.</summary>
internal sealed class ListEncoder(bool keysOnly, int partBytesMax) : IDisposable
{
    private const byte PairTag = (RangeResponse.KvsFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;

    private readonly List<ListPart.Gap> _gaps = [];
    private byte[] _outline = ArrayPool<byte>.Shared.Rent(partBytesMax);
    private int _outlineBytes;
    private int _partBytes;
    private int _pairs;

    /// <summary>Returns the bytes that a pair of this length takes in a response.</summary>
    public static int FieldLength(int length) => 1 + CodedOutputStream.ComputeLengthSize(length) + length;

    /// <summary>Returns the bytes that a stored pair takes in the response.</summary>
    public int Measure(ReadOnlySpan<byte> stored) => FieldLength(LengthOf(new StoredPair(stored), stored));

    /// <summary>Returns false if the part is too full for the pair. An empty part takes any pair.</summary>
    public bool TryAdd(ReadOnlySpan<byte> stored)
    {
        var pair = new StoredPair(stored);
        var length = LengthOf(pair, stored);
        var fieldLength = FieldLength(length);
        if (_pairs > 0 && _partBytes + fieldLength > partBytesMax)
            return false;
        (_partBytes, _pairs) = (_partBytes + fieldLength, _pairs + 1);

        var isGap = pair.IsReference && !keysOnly;
        var target = Append(isGap ? fieldLength - length : fieldLength);
        StoredPair.WriteVarint(ref target, PairTag);
        StoredPair.WriteVarint(ref target, (ulong)length);
        if (isGap)
            _gaps.Add(new(_outlineBytes, pair.ValuePosition, length));
        else if (keysOnly && !pair.IsReference)
            pair.EncodeWithoutValue(target);
        else
            stored[..length].CopyTo(target); // the fields of a reference come last
        return true;
    }

    public ListPart EndPart(ListPosition next = default, RangeResponse? tail = null)
    {
        var part = new ListPart(_outline.AsSpan(0, _outlineBytes), [.. _gaps], _partBytes, _pairs) { Next = next, Tail = tail };
        _gaps.Clear();
        (_outlineBytes, _partBytes, _pairs) = (0, 0, 0);
        return part;
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_outline);

    private int LengthOf(in StoredPair pair, ReadOnlySpan<byte> stored) =>
        keysOnly ? pair.LengthWithoutValue : pair.IsReference ? pair.CompleteLength : stored.Length;

    private Span<byte> Append(int bytes)
    {
        // Format 4 keeps values of any size with their keys. Such a pair starts a new part, so the outline is empty.
        if (bytes > _outline.Length)
        {
            (var smaller, _outline) = (_outline, ArrayPool<byte>.Shared.Rent(bytes));
            ArrayPool<byte>.Shared.Return(smaller);
        }

        _outlineBytes += bytes;
        return _outline.AsSpan(_outlineBytes - bytes, bytes);
    }
}
