// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Reading;

/// <summary>Collects the pairs of a scan into parts.</summary>
internal sealed class ListEncoder(bool keysOnly) : IDisposable
{
    private const byte PairTag = (RangeResponse.KvsFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;

    private readonly List<ListPart> _parts = [];
    private readonly List<ListPart.Gap> _gaps = [];
    private byte[] _outline = ArrayPool<byte>.Shared.Rent(ListPart.BytesMax);
    private int _outlineBytes;
    private int _partBytes;

    /// <param name="stored">The bytes from which <paramref name="pair"/> was read.</param>
    public void Add(in StoredPair pair, ReadOnlySpan<byte> stored)
    {
        var length = keysOnly ? pair.LengthWithoutValue : pair.IsReference ? pair.CompleteLength : stored.Length;
        var prefixBytes = 1 + CodedOutputStream.ComputeLengthSize(length);
        if (_partBytes + prefixBytes + length > ListPart.BytesMax)
            EndPart();
        _partBytes += prefixBytes + length;

        var isGap = pair.IsReference && !keysOnly;
        var target = Append(prefixBytes + (isGap ? 0 : length));
        StoredPair.WriteVarint(ref target, PairTag);
        StoredPair.WriteVarint(ref target, (ulong)length);
        if (isGap)
            _gaps.Add(new(_outlineBytes, pair.ValuePosition, length));
        else if (keysOnly && !pair.IsReference)
            pair.EncodeWithoutValue(target);
        else
            stored[..length].CopyTo(target); // the fields of a reference come last
    }

    public IReadOnlyList<ListPart> Complete()
    {
        EndPart();
        return _parts;
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_outline);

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

    private void EndPart()
    {
        if (_partBytes > 0)
            _parts.Add(new(_outline.AsSpan(0, _outlineBytes), [.. _gaps], _partBytes));
        _gaps.Clear();
        (_outlineBytes, _partBytes) = (0, 0);
    }
}
