// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.KeyValue.Layout;

namespace Raft.Serving;

/// <summary>
/// Estimates the disk space that the store would need without its garbage. RocksDB cannot tell, because it learns that a record is
/// obsolete only when it merges files. One scan establishes the size, and commits keep it up to date. Thread-safe.
/// </summary>
public sealed class LiveSize
{
    private readonly Func<StoreView> _openView;
    private (long Bytes, long KeyBytes)? _initial;
    private (long Bytes, long KeyBytes) _growth;
    private long _bytes = -1;
    private long _keyBytes = -1;
    private long _obsoleteBytes;

    internal LiveSize(Func<StoreView> openView) => _openView = openView;

    /// <summary>The estimate in bytes, or null until a <see cref="Scan"/> has succeeded.</summary>
    public long? Bytes => Volatile.Read(ref _bytes) is >= 0 and var bytes ? bytes : null;

    /// <summary>The part of <see cref="Bytes"/> that the existing keys need. The rest is history.</summary>
    public long? KeyBytes => Volatile.Read(ref _keyBytes) is >= 0 and var bytes ? bytes : null;

    /// <summary>The total size of the records that commits have made obsolete. It never decreases.</summary>
    public long ObsoleteBytes => Volatile.Read(ref _obsoleteBytes);

    /// <summary>Held from a commit until it is counted, so that a scan knows which commits it sees.</summary>
    internal Lock Gate { get; } = new();

    /// <param name="onProgress">Called for each record. It can pause the scan, or throw to cancel it.</param>
    public void Scan(Action onProgress)
    {
        StoreView view;
        (long Bytes, long KeyBytes) counted, measured;
        lock (Gate)
            (view, counted) = (_openView(), _growth);
        using (view)
            measured = Measure(view, onProgress);
        lock (Gate)
        {
            _initial = (measured.Bytes - counted.Bytes, measured.KeyBytes - counted.KeyBytes);
            Publish();
        }
    }

    /// <summary>Returns the sizes of a view, by a scan.</summary>
    public static (long Bytes, long KeyBytes) Measure(StoreView view, Action onProgress)
    {
        var (bytes, keyBytes) = (0L, 0L);
        using var cursor = view.Reader.OpenCursor();
        for (var hasCurrent = cursor.SeekAtOrAfter([0]); hasCurrent; hasCurrent = cursor.MoveNext())
        {
            onProgress();
            bytes += RecordSize.OfRecord(cursor.Key, cursor.Value);
            keyBytes += RecordSize.OfKeyRecord(cursor.Key, cursor.Value);
        }

        return (bytes, keyBytes);
    }

    internal void Add(long growth, long keyGrowth, long obsoleteBytes)
    {
        _growth = (_growth.Bytes + growth, _growth.KeyBytes + keyGrowth);
        Volatile.Write(ref _obsoleteBytes, _obsoleteBytes + obsoleteBytes);
        Publish();
    }

    private void Publish()
    {
        if (_initial is not { } initial)
            return;
        Volatile.Write(ref _keyBytes, Math.Max(0, initial.KeyBytes + _growth.KeyBytes));
        Volatile.Write(ref _bytes, Math.Max(0, initial.Bytes + _growth.Bytes));
    }
}
