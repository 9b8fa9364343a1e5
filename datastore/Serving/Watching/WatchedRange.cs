// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Reading;

namespace Raft.Serving.Watching;

/// <summary>
/// The watched keys, specified as in a range request (see <see cref="KeyRange"/>). Unlike in a range request, an empty key selects the
/// smallest possible key.
/// </summary>
/// <param name="First">The first key in the range.</param>
/// <param name="End">The exclusive end, or null if there is none.</param>
/// <param name="IsSingleKey">Whether the range consists of a single key.</param>
public readonly record struct WatchedRange(ByteString First, ByteString? End, bool IsSingleKey)
{
    private static readonly ByteString Zero = ByteString.CopyFrom(0);

    /// <summary>The size of the key and the range end, in bytes.</summary>
    public int Bytes => First.Length + (End?.Length ?? 0);

    /// <summary>The end as it appears in a range request.</summary>
    public ByteString RangeEnd => End ?? Zero;

    public bool IsEmpty => !IsSingleKey && End is { } end && First.Span.SequenceCompareTo(end.Span) >= 0;

    public static WatchedRange Create(ByteString key, ByteString rangeEnd) => new(
        key.IsEmpty ? Zero : key,
        rangeEnd is [0] ? null : rangeEnd,
        rangeEnd.IsEmpty);

    public bool Contains(ReadOnlySpan<byte> key) => IsSingleKey
        ? key.SequenceEqual(First.Span)
        : key.SequenceCompareTo(First.Span) >= 0 && (End is null || key.SequenceCompareTo(End.Span) < 0);

    /// <summary>Hashes the range with the seeded hash function of <see cref="KeyComparer"/>, because clients choose the keys.</summary>
    public override int GetHashCode() =>
        HashCode.Combine(KeyComparer.Instance.GetHashCode(First), KeyComparer.Instance.GetHashCode(End ?? ByteString.Empty));
}
