// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;

namespace Raft.KeyValue.Reading;

/// <summary>Iterates over the current versions of a range in key order, including tombstones.</summary>
internal sealed class VersionScan(IStateReader reader, KeyRange range) : IDisposable
{
    private readonly byte[] _first = KeyLayout.CurrentKey(range.First);
    private readonly byte[] _end = range.CurrentEnd();
    private readonly IForwardCursor _cursor = reader.OpenCursor(range.CurrentEnd());
    private bool _isStarted;

    /// <summary>The current version. Valid until the cursor moves.</summary>
    public ReadOnlySpan<byte> Version => _cursor.Value;

    public bool MoveNext()
    {
        var hasEntry = _isStarted ? _cursor.MoveNext() : _cursor.SeekAtOrAfter(_first);
        _isStarted = true;
        return hasEntry && _cursor.Key.SequenceCompareTo(_end) < 0;
    }

    public void Dispose() => _cursor.Dispose();
}
