// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Runtime.CompilerServices;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Reading;

/// <summary>
/// Consecutive pairs of a list, encoded as the field <c>kvs</c> of a response. The store keeps pairs in that encoding, so none is decoded.
/// At first, a part has a gap for each pair with a large value. Its length is thus known before any of these has been read.
/// </summary>
public sealed class ListPart : IDisposable
{
    /// <summary>Only a part with a single pair is larger.</summary>
    public const int BytesMax = 256 * 1024;

    private ArraySegment<byte> _bytes;
    private Gap[] _gaps;

    /// <param name="outline">The bytes around the gaps.</param>
    internal ListPart(ReadOnlySpan<byte> outline, Gap[] gaps, int length, int pairs)
    {
        (_bytes, _gaps, Length, Pairs) = (Allocate(outline.Length), gaps, length, pairs);
        outline.CopyTo(_bytes);
    }

    public int Length { get; }

    public int Pairs { get; }

    public int Gaps => _gaps.Length;

    /// <summary>The memory that the part takes now.</summary>
    public int HeldBytes => _bytes.Count + (Gaps * Unsafe.SizeOf<Gap>());

    /// <summary>Where the following part begins.</summary>
    public ListPosition Next { get; internal init; }

    /// <summary>The fields that follow the pairs, <c>more</c> and <c>count</c>. Only the last part has them.</summary>
    public RangeResponse? Tail { get; internal init; }

    /// <summary>The encoded pairs. Valid until the part is disposed of.</summary>
    public ReadOnlyMemory<byte> Bytes =>
        _bytes.Count == Length ? _bytes : throw new InvalidOperationException("The part has gaps, or has been disposed of.");

    /// <summary>Releases the part's memory.</summary>
    public void Dispose() => Replace(ArraySegment<byte>.Empty);

    /// <exception cref="InvalidDataException">A value is missing.</exception>
    internal void Fill(IOrderedReader reader, long rangeKeys)
    {
        if (Gaps == 0)
            return;

        var (complete, read, written) = (Allocate(Length), 0, 0);
        foreach (var gap in _gaps)
        {
            _bytes.AsSpan(read..gap.Offset).CopyTo(complete.AsSpan(written));
            written += gap.Offset - read;
            LargeValues.Copy(reader, gap.Position, complete.AsSpan(written, gap.Length), rangeKeys);
            (read, written) = (gap.Offset, written + gap.Length);
        }

        _bytes.AsSpan(read).CopyTo(complete.AsSpan(written));
        _gaps = [];
        Replace(complete);
    }

    /// <summary>Only nearly full parts use the pool. It rounds sizes up, and a response reserves no memory for that.</summary>
    private static bool IsPooled(int bytes) => bytes is > BytesMax * 3 / 4 and <= BytesMax;

    private static ArraySegment<byte> Allocate(int bytes) =>
        new(IsPooled(bytes) ? ArrayPool<byte>.Shared.Rent(bytes) : GC.AllocateUninitializedArray<byte>(bytes), 0, bytes);

    private void Replace(ArraySegment<byte> bytes)
    {
        if (IsPooled(_bytes.Count))
            ArrayPool<byte>.Shared.Return(_bytes.Array!);
        _bytes = bytes;
    }

    /// <param name="Offset">Where the pair belongs in the outline.</param>
    internal readonly record struct Gap(int Offset, ChangePosition Position, int Length);
}
