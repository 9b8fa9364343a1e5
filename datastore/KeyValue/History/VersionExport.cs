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
/// <param name="isOutline">Whether only the lengths of the pairs matter. Most large values are then zeros.</param>
internal sealed class VersionExport(CommittedReader reader, long compacted, long bytesMax, Action onRead, bool isOutline)
{
    /// <summary>The approximate memory overhead of a buffered key or change, in bytes.</summary>
    private const int EntryBytes = 64;

    /// <summary>The memory for a version with a large value. Its position is enough to find it.</summary>
    private const int PositionBytes = 32;

    private static readonly Comparer<ChangePosition> NewestFirst =
        Comparer<ChangePosition>.Create(static (left, right) => (right.Main, right.Sub).CompareTo((left.Main, left.Sub)));

    private byte[] _zeros = [];

    public IEnumerable<KeyVersion> Read() => compacted > 0 ? ReadCompacted().Concat(ReadHistory()) : ReadHistory();

    private IEnumerable<KeyVersion> ReadCompacted()
    {
        var end = new ChangePosition(compacted, 0);
        using var values = new ValueScan(reader);
        for (ChangePosition start = default; start != end;)
        {
            (var selected, start) = SelectOldest(start, end);
            foreach (var ((storeKey, length), position) in selected)
            {
                onRead();
                yield return storeKey is not null ? LookUp(storeKey)
                    : isOutline ? Outline(position, length)
                    : ToPut(position, values.Load(position));
            }
        }
    }

    private KeyVersion Outline(ChangePosition position, int length)
    {
        _zeros = _zeros.Length < length ? new byte[length] : _zeros;
        return new(position.Main, position.Sub, IsTombstone: false, _zeros.AsMemory(0, length));
    }

    private KeyVersion LookUp(byte[] storeKey)
    {
        reader.TryGet(storeKey, out var record);
        return ToPut(storeKey[0] == KeyLayout.Current ? record : StoredChange.ReplacedBy(record));
    }

    /// <summary>Finds the readable versions in a range of positions, and shortens the range until their keys fit into memory.</summary>
    /// <returns>The versions, oldest first, and the exclusive end of the shortened range.</returns>
    private ((Selected Version, ChangePosition Position)[] Versions, ChangePosition End) SelectOldest(
        ChangePosition start, ChangePosition end)
    {
        var selected = new PriorityQueue<Selected, ChangePosition>(NewestFirst);
        var bytes = 0L;
        Scan([KeyLayout.Current]);
        Scan(KeyLayout.ChangeKey(new(compacted + 1, 0)));
        var versions = selected.UnorderedItems.ToArray();
        Array.Sort(versions, static (left, right) => NewestFirst.Compare(right.Priority, left.Priority));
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

            var pair = new StoredPair(StoredVersion.PairOf(version));
            var storeKey = pair.IsReference ? null : recordKey.ToArray();
            selected.Enqueue(new(storeKey, pair.CompleteLength), position);
            bytes += SizeOf(storeKey);
            while (bytes > bytesMax && selected.Count > 1 && selected.TryDequeue(out var newest, out end))
                bytes -= SizeOf(newest.StoreKey);
        }

        static int SizeOf(byte[]? storeKey) => storeKey is null ? PositionBytes : storeKey.Length + EntryBytes;
    }

    /// <remarks>
    /// The version that a put created is stored in the next change to the same key. Reading ahead finds most versions of frequently
    /// changed keys, for which a lookup is slow.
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
            yield return change.IsDelete ? ToTombstone(change)
                : values.Find(change.Position) is { IsEmpty: false } pair ? ToPut(change.Position, pair)
                : ToPut(isKnown ? created : HistoryVersions.LookUp(reader, change));
        }
    }

    private KeyVersion ToPut(ReadOnlyMemory<byte> version)
    {
        var (revision, sub) = StoredVersion.PositionOf(version.Span);
        return new(revision, sub, IsTombstone: false, LargeValues.Complete(reader, StoredVersion.PairOf(version)));
    }

    private static KeyVersion ToPut(ChangePosition position, ReadOnlySpan<byte> pair) =>
        new(position.Main, position.Sub, IsTombstone: false, pair.ToArray());

    private static KeyVersion ToTombstone(HistoryChange change)
    {
        var pair = new byte[StoredPair.EncodedLength(change.Key, 0, 0, 0, default, 0)];
        StoredPair.Encode(pair, change.Key, 0, 0, 0, default, 0);
        return new(change.Position.Main, change.Position.Sub, IsTombstone: true, pair);
    }

    /// <param name="StoreKey">The key of the record that contains the version, or null if it has a large value.</param>
    /// <param name="Length">The length of the pair with its value.</param>
    private readonly record struct Selected(byte[]? StoreKey, int Length);
}
