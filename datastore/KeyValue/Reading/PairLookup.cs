// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;

namespace Raft.KeyValue.Reading;

/// <summary>Looks up single keys.</summary>
internal static class PairLookup
{
    private const int StackLimit = 256;

    /// <summary>Finds the current key-value pair for a key with a single lookup. Returns false if the key does not exist.</summary>
    public static bool TryGetCurrent(IStateReader reader, ReadOnlySpan<byte> userKey, out ReadOnlyMemory<byte> pair) =>
        TryGetIn(reader, KeyLayout.Current, userKey, out var version) & TryGetPair(version, out pair);

    /// <summary>Finds the current version of a key, which can be a tombstone. Returns false if there is none.</summary>
    public static bool TryGetCurrentVersion(IStateReader reader, ReadOnlySpan<byte> userKey, out ReadOnlyMemory<byte> version) =>
        TryGetIn(reader, KeyLayout.Current, userKey, out version) || TryGetIn(reader, KeyLayout.Deleted, userKey, out version);

    public static bool TryGetIn(IStateReader reader, byte keyspace, ReadOnlySpan<byte> userKey, out ReadOnlyMemory<byte> version)
    {
        var length = 1 + userKey.Length;
        var key = length <= StackLimit ? stackalloc byte[length] : new byte[length];
        KeyLayout.WritePrefixed(key, keyspace, userKey);
        return reader.TryGet(key, out version);
    }

    /// <summary>
    /// Finds a key-value pair as of a revision that has not been compacted. Returns false if the key did not exist at that revision.
    /// </summary>
    public static bool TryGetAt(IStateReader reader, ReadOnlySpan<byte> userKey, long revision, long latest, out ReadOnlyMemory<byte> pair)
    {
        if (revision == latest)
            return TryGetCurrent(reader, userKey, out pair);

        pair = default;
        return TryGetCurrentVersion(reader, userKey, out var current)
            && TryGetAsOf(reader, current, ChangePosition.EndOf(revision), out var version)
            && TryGetPair(version, out pair);
    }

    /// <summary>Finds the latest version of a key that was created at or before the given position.</summary>
    /// <param name="current">The current version of the key.</param>
    /// <param name="change">A position in a revision that has not been compacted.</param>
    /// <param name="version">The version, which can be a tombstone.</param>
    /// <returns>False if the key had no version at that position, or if that version has been compacted.</returns>
    /// <exception cref="InvalidDataException">A change is missing from the history.</exception>
    /// <remarks>
    /// Follows the linked list of versions from the current version. After 16 steps, it continues from the first indexed change after the
    /// position, which is at most 16 further steps away.
    /// </remarks>
    public static bool TryGetAsOf(
        IStateReader reader, ReadOnlyMemory<byte> current, ChangePosition change, out ReadOnlyMemory<byte> version)
    {
        version = current;
        for (var steps = 0; !version.IsEmpty; steps++)
        {
            var position = StoredVersion.PositionOf(version.Span);
            if (!position.IsAfter(change))
                return true;
            if (steps == StoredVersion.IndexInterval && FindIndexedAfter(reader, current, change) is { } indexed)
                position = indexed;
            version = GetReplaced(reader, position);
        }

        return false;
    }

    /// <summary>Returns the version that a change replaced, or an empty buffer if the key had no version.</summary>
    /// <exception cref="InvalidDataException">The change is missing from the history.</exception>
    public static ReadOnlyMemory<byte> GetReplaced(IStateReader reader, ChangePosition change) =>
        reader.TryGet(KeyLayout.ChangeKey(change), out var record)
            ? StoredChange.ReplacedBy(record)
            : throw new InvalidDataException($"Change {change.Sub} of revision {change.Main} is missing from the history.");

    /// <summary>Returns the key-value pair of a version. Returns false for tombstones and for an empty version.</summary>
    public static bool TryGetPair(ReadOnlyMemory<byte> version, out ReadOnlyMemory<byte> pair)
    {
        var exists = StoredVersion.Exists(version.Span);
        pair = exists ? StoredVersion.PairOf(version) : default;
        return exists;
    }

    private static ChangePosition? FindIndexedAfter(IStateReader reader, ReadOnlyMemory<byte> current, ChangePosition change)
    {
        var userKey = new StoredPair(StoredVersion.PairOf(current.Span)).Key;
        var start = KeyLayout.IndexKey(userKey, change.Next);
        var end = KeyLayout.IndexKey(userKey, ChangePosition.EndOf(long.MaxValue));
        using var cursor = reader.OpenCursor(end);
        return cursor.SeekAtOrAfter(start) && cursor.Key.SequenceCompareTo(end) < 0 ? KeyLayout.PositionOf(cursor.Key) : null;
    }
}
