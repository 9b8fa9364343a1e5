// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;

namespace Raft.KeyValue.Writing;

/// <summary>Stores the current version of a key as format 5 requires, so that scans visit neither tombstones nor large values.</summary>
internal static class VersionPlacement
{
    public static bool NeedsMove(ReadOnlySpan<byte> version) => StoredVersion.IsTombstone(version) || HasLargeValue(version);

    /// <param name="storeKey">The key in the keyspace of current versions.</param>
    public static void Write(Overlay overlay, ByteArena arena, ReadOnlyMemory<byte> storeKey, ReadOnlyMemory<byte> version)
    {
        if (StoredVersion.IsTombstone(version.Span))
        {
            overlay.Delete(storeKey);
            overlay.Put(arena.CreateKey(KeyLayout.Deleted, storeKey.Span[1..]), version);
        }
        else
        {
            overlay.Put(storeKey, HasLargeValue(version.Span) ? MoveValue(overlay, arena, version) : version);
        }
    }

    private static bool HasLargeValue(ReadOnlySpan<byte> version) => version.Length > StoredPair.InlineBytesMax
        && new StoredPair(StoredVersion.PairOf(version)) is { IsReference: false, ValueLength: > StoredPair.InlineBytesMax };

    /// <summary>Writes the complete pair under the position of its change. Returns a version that refers to it.</summary>
    private static Memory<byte> MoveValue(Overlay overlay, ByteArena arena, ReadOnlyMemory<byte> version)
    {
        var position = StoredVersion.PositionOf(version.Span);
        overlay.Put(KeyLayout.ValueKey(position), StoredVersion.PairOf(version));

        var pair = new StoredPair(StoredVersion.PairOf(version.Span));
        var reference = arena.Allocate(pair.GetReferenceLength(position.Sub) + StoredVersion.TrailerLength);
        pair.EncodeReference(reference.Span, position.Sub);
        version[^StoredVersion.TrailerLength..].CopyTo(reference[^StoredVersion.TrailerLength..]);
        return reference;
    }
}
