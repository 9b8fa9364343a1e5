// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;

namespace Raft.KeyValue.History;

/// <summary>Lists all readable versions in the order of their creation, with bounded memory.</summary>
/// <remarks>
/// The history provides this order only from the compacted revision onward. Older versions that are still readable must be sorted: each
/// scan of the store selects the oldest remaining versions whose keys fit into the memory budget. The number of scans is therefore the
/// total size of these keys divided by the budget; the size of the values does not affect it.
/// </remarks>
/// <param name="bytesMax">The approximate memory budget.</param>
/// <param name="onRead">Called for each scanned record. It can throw to cancel the export.</param>
internal sealed class VersionExport(CommittedReader reader, long compacted, long bytesMax, Action onRead)
{
    /// <summary>The approximate memory overhead of a buffered key or change, in bytes.</summary>
    private const int EntryBytes = 64;

    /// <summary>The memory for a version with a large value. Its position is enough to find it.</summary>
    private const int PositionBytes = 32;

    private static readonly Comparer<ChangePosition> NewestFirst =
        Comparer<ChangePosition>.Create(static (left, right) => right.CompareTo(left));

    private byte[] _pair = [];

    /// <summary>Counts the versions that <see cref="Read"/> lists, in one scan that reads no large value.</summary>
    public VersionTotals Measure()
    {
        var (count, tombstones, bytes) = (0L, 0L, 0L);
        using var cursor = reader.OpenCursor();
        for (var exists = cursor.SeekAtOrAfter([KeyLayout.Current]);
            exists && cursor.Key[0] == KeyLayout.Current;
            exists = cursor.MoveNext())
        {
            Add(cursor.Value);
        }

        using var scan = new ChangeScan(reader);
        for (scan.Seek(compacted); scan.HasCurrent; scan.MoveNext())
        {
            var change = new StoredChange(scan.Record);
            if (change.IsDelete)
                (tombstones, bytes) = (tombstones + 1, bytes + TombstoneLength(change.Key));
            var isReadable = !change.Replaced.IsEmpty
                && (scan.Position.Main > compacted || StoredVersion.PositionOf(change.Replaced).Main == compacted);
            Add(isReadable ? change.Replaced : default);
        }

        return new(count, tombstones, bytes);

        void Add(ReadOnlySpan<byte> version)
        {
            onRead();
            if (StoredVersion.Exists(version))
                (count, bytes) = (count + 1, bytes + new StoredPair(StoredVersion.PairOf(version)).CompleteLength);
        }
    }

    /// <summary>Lists the versions. Each pair is valid until the next one is read.</summary>
    public IEnumerable<KeyVersion> Read() => compacted > 0 ? ReadCompacted().Concat(ReadHistory()) : ReadHistory();

    private IEnumerable<KeyVersion> ReadCompacted()
    {
        var end = new ChangePosition(compacted, 0);
        using var values = new ValueScan(reader);
        for (ChangePosition start = default; start != end;)
        {
            (var selected, start) = SelectOldest(start, end);
            foreach (var (storeKey, position) in selected)
            {
                onRead();
                yield return storeKey is not null ? LookUp(storeKey) : ToPut(position, values.Load(position));
            }
        }
    }

    private KeyVersion LookUp(byte[] storeKey)
    {
        reader.TryGet(storeKey, out var record);
        return ToPut(storeKey[0] == KeyLayout.Current ? record : StoredChange.ReplacedBy(record));
    }

    /// <summary>Finds the readable versions in a range of positions, and shortens the range until their keys fit into memory.</summary>
    /// <returns>
    /// The versions, oldest first, and the exclusive end of the shortened range. Each has the key of the record that contains it, unless
    /// its value is large.
    /// </returns>
    private ((byte[]? StoreKey, ChangePosition Position)[] Versions, ChangePosition End) SelectOldest(
        ChangePosition start, ChangePosition end)
    {
        var selected = new PriorityQueue<byte[]?, ChangePosition>(NewestFirst);
        var bytes = 0L;
        Scan([KeyLayout.Current]);
        Scan(KeyLayout.ChangeKey(new(compacted + 1, 0)));
        var versions = selected.UnorderedItems.ToArray();
        Array.Sort(versions, static (left, right) => left.Priority.CompareTo(right.Priority));
        return (versions, end);

        void Scan(byte[] first)
        {
            using var cursor = reader.OpenCursor();
            for (var hasCurrent = cursor.SeekAtOrAfter(first); hasCurrent && cursor.Key[0] == first[0]; hasCurrent = cursor.MoveNext())
            {
                onRead();
                var version = first[0] == KeyLayout.Current ? cursor.Value : new StoredChange(cursor.Value).Replaced;
                if (StoredVersion.Exists(version))
                    Add(cursor.Key, version);
            }
        }

        void Add(ReadOnlySpan<byte> recordKey, ReadOnlySpan<byte> version)
        {
            var position = StoredVersion.PositionOf(version);
            if (start.IsAfter(position) || !end.IsAfter(position))
                return;

            var storeKey = new StoredPair(StoredVersion.PairOf(version)).IsReference ? null : recordKey.ToArray();
            selected.Enqueue(storeKey, position);
            bytes += SizeOf(storeKey);
            while (bytes > bytesMax && selected.Count > 1 && selected.TryDequeue(out var newest, out end))
                bytes -= SizeOf(newest);
        }

        static int SizeOf(byte[]? storeKey) => storeKey is null ? PositionBytes : storeKey.Length + EntryBytes;
    }

    /// <remarks>
    /// The version that a put created is stored in the next change to the same key. Reading ahead finds most versions of frequently
    /// changed keys, for which a lookup is slow. Deletes and large values do not need that.
    /// </remarks>
    private IEnumerable<KeyVersion> ReadHistory()
    {
        var changes = new Queue<HistoryChange>();
        var replaced = new Dictionary<ChangePosition, ReadOnlyMemory<byte>>();
        var bytes = 0L;
        using var scan = new ChangeScan(reader);
        using var values = new ValueScan(reader);
        for (scan.Seek(compacted); scan.HasCurrent || changes.Count > 0;)
        {
            onRead();
            if (changes.Count == 0 && FindDirectly(scan.Position, new StoredChange(scan.Record), values) is { } direct)
            {
                yield return direct;
                scan.MoveNext();
                continue;
            }

            for (; scan.HasCurrent && bytes <= bytesMax; scan.MoveNext())
            {
                var record = scan.Record.ToArray();
                changes.Enqueue(new(scan.Position, record));
                bytes += record.Length + (2 * EntryBytes);
                var version = StoredChange.ReplacedBy(record);
                if (StoredVersion.Exists(version.Span) && !changes.Peek().Position.IsAfter(StoredVersion.PositionOf(version.Span)))
                    replaced.Add(StoredVersion.PositionOf(version.Span), version);
            }

            var change = changes.Dequeue();
            bytes -= change.Record.Length + (2 * EntryBytes);
            var isKnown = replaced.Remove(change.Position, out var created);
            yield return FindDirectly(change.Position, new StoredChange(change.Record.Span), values)
                ?? ToPut(isKnown ? created : HistoryVersions.LookUp(reader, change));
        }
    }

    private KeyVersion? FindDirectly(ChangePosition position, StoredChange change, ValueScan values) =>
        change.IsDelete ? ToTombstone(position, change.Key)
        : values.Find(position) is { IsEmpty: false } pair ? ToPut(position, pair)
        : null;

    private KeyVersion ToPut(ReadOnlyMemory<byte> version)
    {
        var (revision, sub) = StoredVersion.PositionOf(version.Span);
        return new(revision, sub, IsTombstone: false, LargeValues.Complete(reader, StoredVersion.PairOf(version)));
    }

    private KeyVersion ToPut(ChangePosition position, ReadOnlySpan<byte> pair)
    {
        var copy = GetBuffer(pair.Length);
        pair.CopyTo(copy.Span);
        return new(position.Main, position.Sub, IsTombstone: false, copy);
    }

    private KeyVersion ToTombstone(ChangePosition position, ReadOnlySpan<byte> key)
    {
        var pair = GetBuffer(TombstoneLength(key));
        StoredPair.Encode(pair.Span, key, 0, 0, 0, default, 0);
        return new(position.Main, position.Sub, IsTombstone: true, pair);
    }

    private Memory<byte> GetBuffer(int length) => (_pair = _pair.Length < length ? new byte[length] : _pair).AsMemory(0, length);

    private static int TombstoneLength(ReadOnlySpan<byte> key) => StoredPair.EncodedLength(key, 0, 0, 0, default, 0);
}
