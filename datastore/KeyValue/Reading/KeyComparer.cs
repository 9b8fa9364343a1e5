// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;

namespace Raft.KeyValue.Reading;

/// <summary>
/// Compares user keys by their bytes and supports lookups by span, without a copy. Unlike <see cref="ByteString"/>, it uses a seeded hash
/// function, so clients cannot choose keys with colliding hashes.
/// </summary>
internal sealed class KeyComparer : IEqualityComparer<ByteString>, IAlternateEqualityComparer<ReadOnlySpan<byte>, ByteString>
{
    public static readonly KeyComparer Instance = new();

    public static readonly Comparer<ByteString> Order =
        Comparer<ByteString>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span));

    public bool Equals(ByteString? left, ByteString? right) =>
        left is null ? right is null : right is not null && left.Span.SequenceEqual(right.Span);

    public int GetHashCode(ByteString key) => GetHashCode(key.Span);

    public bool Equals(ReadOnlySpan<byte> alternate, ByteString other) => alternate.SequenceEqual(other.Span);

    public int GetHashCode(ReadOnlySpan<byte> alternate)
    {
        var hash = new HashCode();
        hash.AddBytes(alternate);
        return hash.ToHashCode();
    }

    public ByteString Create(ReadOnlySpan<byte> alternate) => ByteString.CopyFrom(alternate);
}
