// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;

namespace Raft.KeyValue.Reading;

/// <summary>Iterates over the current versions of a range in key order, including tombstones.</summary>
internal sealed class VersionScan(IStateReader reader, KeyRange range) : IDisposable
{
    private readonly byte[] _first = KeyLayout.CurrentKey(range.First);
    private readonly byte[] _end = range.CurrentEnd();
    private readonly IForwardCursor _cursor = reader.OpenCursor();
    private bool _isStarted;
    private bool _hasEntry;
    private long _initialSeeks;

    /// <summary>The current version. Valid until the cursor moves.</summary>
    public ReadOnlySpan<byte> Version => _cursor.Value;

    /// <inheritdoc cref="Ports.IOrderedCursor.SkippedEntries"/>
    public long SkippedEntries => _cursor.SkippedEntries;

    /// <summary>The number of seeks that the ordered store has performed to skip overwritten values.</summary>
    public long Reseeks => _isStarted ? _cursor.Seeks - _initialSeeks : 0;

    /// <summary>
    /// The size of the most recently read entry, in bytes. At the end of the scan, this is the first entry after the range.
    /// </summary>
    public int EntryBytes => _hasEntry ? Math.Max(_cursor.Key.Length, _cursor.Value.Length) : 0;

    public bool MoveNext()
    {
        _hasEntry = _isStarted ? _cursor.MoveNext() : _cursor.SeekAtOrAfter(_first);
        if (!_isStarted)
            (_isStarted, _initialSeeks) = (true, _cursor.Seeks);
        return _hasEntry && _cursor.Key.SequenceCompareTo(_end) < 0;
    }

    public void Dispose() => _cursor.Dispose();
}
