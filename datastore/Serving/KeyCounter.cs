// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;

namespace Raft.Serving;

/// <summary>
/// The number of keys at the current revision. It is not stored, so one scan has to establish it. Commits keep it up to date during and
/// after that scan. Thread-safe.
/// </summary>
public sealed class KeyCounter
{
    private static readonly ByteString Unbounded = ByteString.CopyFrom(0);

    private readonly Lock _gate = new();
    private readonly Func<StoreView> _openView;

    /// <summary>The number of keys when this counter was created, or null if it is not known yet.</summary>
    private long? _initial;

    /// <summary>The keys created since then, minus the keys deleted, up to <see cref="_revision"/>.</summary>
    private long _growth;

    private long _revision;

    internal KeyCounter(long revision, Func<StoreView> openView) =>
        (_revision, _openView, _initial) = (revision, openView, revision == 1 ? 0 : null);

    /// <summary>The number of keys, or null until a <see cref="Scan"/> has succeeded.</summary>
    public long? Count
    {
        get
        {
            lock (_gate)
                return _initial + _growth;
        }
    }

    /// <summary>Counts the keys without delaying the writer. Has no effect if a commit coincides with the start of the scan.</summary>
    /// <param name="onProgress">Called periodically. It can pause the scan, or throw to cancel it.</param>
    public void Scan(Action onProgress)
    {
        using var view = _openView();
        long initial;
        lock (_gate)
        {
            if (view.Revision != _revision)
                return;
            initial = -_growth;
        }

        using var keys = new CurrentScan(new MeteredReader(view.Reader, _ => onProgress()), new KeyRange(Unbounded, Unbounded));
        while (keys.MoveNext())
            initial++;
        lock (_gate)
            _initial = initial;
    }

    internal void Add(IReadOnlyList<StoreEvent> events, long revision)
    {
        var growth = 0;
        for (var i = 0; i < events.Count; i++)
            growth += events[i] switch { { Type: Event.Types.EventType.Delete } => -1, { Previous.IsEmpty: true } => 1, _ => 0 };
        lock (_gate)
            (_growth, _revision) = (_growth + growth, revision);
    }
}
