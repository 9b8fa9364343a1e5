// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;

namespace Raft.KeyValue.Layout;

/// <summary>
/// A version of a key: the encoded key-value pair, followed by a trailer that is used to find earlier versions. The version of a deleted
/// key is a tombstone, whose pair contains only the key and the revision of the deletion.
/// </summary>
/// <remarks>
/// <code>
///   sub revision, 4 bytes   together with the mod revision of the pair, the position of the change that created this version
///   age, 1 byte             number of changes since the last indexed one; the highest bit marks a tombstone
/// </code>
/// </remarks>
internal static class StoredVersion
{
    /// <summary>
    /// Every 16th change to a key is added to the history index. This bounds the number of steps needed to reach a historical version.
    /// </summary>
    public const int IndexInterval = 16;

    public const int TrailerLength = sizeof(int) + 1;

    private const byte TombstoneFlag = 0x80;

    public static ReadOnlySpan<byte> PairOf(ReadOnlySpan<byte> version) => version[..^TrailerLength];

    public static ReadOnlyMemory<byte> PairOf(ReadOnlyMemory<byte> version) => version[..^TrailerLength];

    public static bool IsTombstone(ReadOnlySpan<byte> version) => (version[^1] & TombstoneFlag) != 0;

    /// <summary>Whether the version represents a live key, that is, it is neither empty nor a tombstone.</summary>
    public static bool Exists(ReadOnlySpan<byte> version) => !version.IsEmpty && !IsTombstone(version);

    /// <summary>
    /// Whether the version is a tombstone that is older than the compacted revision. Commands must ignore such a tombstone even if it is
    /// still on disk, because compaction progress differs between members.
    /// </summary>
    public static bool IsCompactedTombstone(ReadOnlySpan<byte> version, long compacted) =>
        !version.IsEmpty && IsTombstone(version) && PositionOf(version).Main < compacted;

    /// <summary>Returns the length that the version has in format 4, where it contains its value.</summary>
    public static int CompleteLengthOf(ReadOnlySpan<byte> version) =>
        version.IsEmpty ? 0 : new StoredPair(PairOf(version)).CompleteLength + TrailerLength;

    public static int AgeOf(ReadOnlySpan<byte> version) => version[^1] & ~TombstoneFlag;

    public static ChangePosition PositionOf(ReadOnlySpan<byte> version) =>
        new(new StoredPair(PairOf(version)).ModRevision, BinaryPrimitives.ReadInt32BigEndian(version[^TrailerLength..]));

    /// <summary>Writes the trailer of a version whose key-value pair has already been encoded.</summary>
    public static void WriteTrailer(Span<byte> version, int sub, int age, bool isTombstone)
    {
        BinaryPrimitives.WriteInt32BigEndian(version[^TrailerLength..], sub);
        version[^1] = (byte)(age | (isTombstone ? TombstoneFlag : 0));
    }
}
