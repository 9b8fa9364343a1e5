// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;

namespace Raft.KeyValue.Reading;

/// <summary>Iterates over the current versions of a range in key order, including tombstones. No key is in both keyspaces.</summary>
internal sealed class VersionScan(IStateReader reader, KeyRange range) : IDisposable
{
    private readonly KeyspaceScan _live = new(reader, range, KeyLayout.Current);
    private readonly KeyspaceScan _deleted = new(reader, range, KeyLayout.Deleted);
    private KeyspaceScan? _current;
    private bool _hasLive;
    private bool _hasDeleted;

    /// <summary>The current version. Valid until the cursor moves.</summary>
    public ReadOnlySpan<byte> Version => _current!.Version;

    public bool MoveNext()
    {
        if (_current != _deleted)
            _hasLive = _live.MoveNext();
        if (_current != _live)
            _hasDeleted = _deleted.MoveNext();

        _current = _hasDeleted && (!_hasLive || _deleted.UserKey.SequenceCompareTo(_live.UserKey) < 0) ? _deleted : _live;
        return _hasLive || _hasDeleted;
    }

    public void Dispose()
    {
        _live.Dispose();
        _deleted.Dispose();
    }
}
