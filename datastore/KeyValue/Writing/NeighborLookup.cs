// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;

namespace Raft.KeyValue.Writing;

/// <summary>
/// Looks up many keys in one keyspace. While they are neighbors, a cursor follows them. That is several times faster than lookups, and
/// shows that no other key is between them. The data must not change in the meantime.
/// </summary>
internal sealed class NeighborLookup(IStateReader reader, byte keyspace) : IDisposable
{
    private IForwardCursor? _cursor;
    private bool _isFollowing;
    private int _lookups;

    /// <summary>Whether the last call to <see cref="Find"/> has found the key that directly follows the one before.</summary>
    public bool IsNeighbor { get; private set; }

    /// <summary>Returns the value of a key, which is valid until the next call, or an empty span if the key does not exist.</summary>
    public ReadOnlySpan<byte> Find(ReadOnlySpan<byte> userKey)
    {
        IsNeighbor = _isFollowing =
            _isFollowing && _cursor!.MoveNext() && _cursor.Key[0] == keyspace && _cursor.Key[1..].SequenceEqual(userKey);
        return IsNeighbor ? _cursor!.Value : PairLookup.TryGetIn(reader, keyspace, userKey, out var value) ? value.Span : default;
    }

    /// <summary>
    /// Expects the neighbors of the key that has just been found. Call this at most once for a key. Otherwise, the cursor could skip the
    /// same deleted entries repeatedly.
    /// </summary>
    public void Follow(ReadOnlySpan<byte> userKey)
    {
        if (_isFollowing || ++_lookups <= reader.Sizes.LookupsPerSeek)
            return;
        _cursor ??= reader.OpenCursor(KeyLayout.EndOf(keyspace));
        (_isFollowing, _lookups) = (_cursor.SeekAtOrAfter(KeyLayout.Prefixed(keyspace, userKey)), 0);
    }

    public void Dispose() => _cursor?.Dispose();
}
