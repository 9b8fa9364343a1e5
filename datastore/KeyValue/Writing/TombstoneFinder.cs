// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;

namespace Raft.KeyValue.Writing;

/// <summary>
/// Finds the tombstones of deletes during one step of a compaction. Those of a large delete are usually neighbors, so a cursor follows
/// them until the first exception. That is several times faster than looking them up.
/// </summary>
internal sealed class TombstoneFinder(IStateReader reader) : IDisposable
{
    private IForwardCursor? _cursor;
    private bool _isFollowing;

    /// <summary>Returns the store key and the size of a change's tombstone, or null if the key has changed since.</summary>
    public (byte[] Key, long Bytes)? Find(ReadOnlySpan<byte> key, ChangePosition position)
    {
        var storeKey = KeyLayout.Prefixed(KeyLayout.Deleted, key);
        _isFollowing = _isFollowing && _cursor!.MoveNext() && _cursor.Key.SequenceEqual(storeKey);
        if (_isFollowing)
            return Match(storeKey, _cursor!.Value, position);

        if (!reader.TryGet(storeKey, out var version))
        {
            storeKey = KeyLayout.Prefixed(KeyLayout.Current, key);
            return reader.TryGet(storeKey, out version) ? Match(storeKey, version.Span, position) : null;
        }

        // Seek only to a key that exists. Otherwise, each step could skip the same deleted entries.
        if (_cursor is null && position.Sub >= reader.Sizes.TombstoneLookupsMax)
        {
            _cursor = reader.OpenCursor(KeyLayout.EndOf(KeyLayout.Deleted));
            _isFollowing = _cursor.SeekAtOrAfter(storeKey);
        }

        return Match(storeKey, version.Span, position);
    }

    public void Dispose() => _cursor?.Dispose();

    private static (byte[] Key, long Bytes)? Match(byte[] storeKey, ReadOnlySpan<byte> version, ChangePosition position) =>
        StoredVersion.PositionOf(version) == position ? (storeKey, RecordSize.OfVersion(version)) : null;
}
