// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;

namespace Raft.KeyValue.Reading;

/// <summary>Iterates over the versions of a range in one keyspace, in key order.</summary>
internal sealed class KeyspaceScan(IStateReader reader, KeyRange range, byte keyspace) : IDisposable
{
    private readonly byte[] _first = KeyLayout.Prefixed(keyspace, range.First);
    private readonly byte[] _end = range.EndIn(keyspace);
    private readonly IForwardCursor _cursor = reader.OpenCursor(range.EndIn(keyspace));
    private bool _isStarted;

    public ReadOnlySpan<byte> UserKey => _cursor.Key[1..];

    /// <summary>The version. Valid until the cursor moves.</summary>
    public ReadOnlySpan<byte> Version => _cursor.Value;

    public bool MoveNext()
    {
        var hasEntry = _isStarted ? _cursor.MoveNext() : _cursor.SeekAtOrAfter(_first);
        _isStarted = true;
        return hasEntry && _cursor.Key.SequenceCompareTo(_end) < 0;
    }

    public void Dispose() => _cursor.Dispose();
}
