// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;

namespace Raft.KeyValue.Writing;

/// <summary>
/// Uncommitted changes on top of the committed state: a transaction reads through the overlay and sees its own writes.
/// Point lookups use a hash table. The keys are sorted only when a cursor is opened.
/// </summary>
/// <remarks>
/// <para>
/// Clients control how writes and range reads are interleaved, so every sequence must run in O(n log n) time. The sorted keys therefore
/// form runs, each at least twice as long as the next, like the levels of a log-structured merge tree. A new run is merged only with runs
/// of similar length, so each key is moved O(log n) times.
/// </para>
/// <para>
/// The overlay is reused across transactions, because allocating its tables would dominate the cost of a small transaction.
/// </para>
/// </remarks>
internal sealed class Overlay : IStateReader
{
    private const int KeptWritesMax = 10_000;

    /// <summary>
    /// Marks a key in <see cref="_indices"/> that has no write and is not in the committed state. A command is measured before it is
    /// applied, and the version cache does not store absent keys.
    /// </summary>
    private const int Absent = -1;

    private OrderedBatch _writes = new();
    private Dictionary<ReadOnlyMemory<byte>, int> _indices = new(BytesComparer.Instance);
    private CommittedReader _committed = null!;

    /// <summary>Indices into <see cref="_writes"/>, sorted by key within each run.</summary>
    private readonly List<int[]> _runs = [];

    /// <summary>The number of writes that have already been sorted into runs.</summary>
    private int _sorted;

    private bool _isDeferring;

    /// <summary>The number of first writes that <see cref="_indices"/> lacks, and a bit for each of their keyspaces.</summary>
    private (int Count, UInt128 Keyspaces) _deferred;

    public StoreSizes Sizes => _committed.Sizes;

    public bool IsEmpty => _writes.Count == 0;

    /// <summary>Whether <see cref="DeleteRange"/> may be used. No released member may meet a range deletion.</summary>
    public bool WritesRanges { get; set; } = true;

    /// <summary>The range deletions. They are applied before all other writes.</summary>
    public List<OrderedWrite> Ranges { get; } = [];

    /// <summary>How much this transaction changes the total <see cref="Layout.RecordSize"/> of the keys and their history.</summary>
    public long LiveGrowth { get; set; }

    /// <summary>The part of <see cref="LiveGrowth"/> that belongs to the existing keys, which no compaction removes.</summary>
    public long KeyGrowth { get; set; }

    /// <summary>The size of the records that this transaction overwrites or deletes. They stay on disk until files are merged.</summary>
    public long ObsoleteBytes { get; set; }

    /// <summary>The total size of the large values that this transaction has loaded. Its responses can hold them.</summary>
    public long LoadedValueBytes { get; private set; }

    /// <summary>
    /// The total number of lookups, key comparisons and cursor moves. Tests use this count to verify that the cost is O(n log n).
    /// </summary>
    public long Steps { get; set; }

    /// <summary>
    /// Returns the last write to each key, sorted by key, because an ordered store inserts sorted keys faster. The overlay cannot be used
    /// again until the next <see cref="Begin"/>.
    /// </summary>
    public OrderedBatch TakeBatch()
    {
        _indices.Clear();
        _writes.SortByKey();
        return _writes;
    }

    /// <summary>Discards all changes and starts a new transaction.</summary>
    public void Begin(CommittedReader committed)
    {
        (LiveGrowth, KeyGrowth, ObsoleteBytes) = (0, 0, 0);
        var wasLarge = _writes.Count > KeptWritesMax || _indices.Capacity > 2 * KeptWritesMax;

        // Clear large arrays too. Until a full collection, each small one would follow their references, and copy the garbage.
        _writes.Clear();
        _indices.Clear();
        if (wasLarge)
            (_writes, _indices) = (new(), new(BytesComparer.Instance));

        _runs.Clear();
        Ranges.Clear();
        (_committed, _sorted, LoadedValueBytes, _isDeferring, _deferred) = (committed, 0, 0, false, default);
    }

    /// <summary>Sets a key. The caller must not modify the key and value buffers afterwards.</summary>
    public void Put(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) => Add(new(OrderedWriteKind.Put, key, value));

    /// <summary>
    /// Performs many writes to distinct keys, without reads between them. If they are the first writes, they enter the hash table only when
    /// their keyspaces are used again. That is rare, and filling the table takes a third of the time of a large delete.
    /// </summary>
    public void WriteDistinct(int expectedWrites, Action write)
    {
        _writes.Reserve(expectedWrites);
        _isDeferring = IsEmpty;
        if (!_isDeferring)
            _indices.EnsureCapacity(_indices.Count + expectedWrites);
        write();
        _isDeferring = false;
    }

    public void Delete(ReadOnlyMemory<byte> key) => Add(new(OrderedWriteKind.Delete, key, default));

    /// <summary>
    /// Deletes a range of the committed state. Reads do not notice that, so a transaction that continues must also delete each key. Those
    /// deletions do not reach the store.
    /// </summary>
    public void DeleteRange(byte[] first, byte[] end) => Ranges.Add(new(OrderedWriteKind.DeleteRange, first, end));

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        Steps++;
        IndexDeferred(key[0]);
        var indices = _indices.GetAlternateLookup<ReadOnlySpan<byte>>();
        if (indices.TryGetValue(key, out var index))
        {
            value = index == Absent ? default : _writes[index].Value;
            return index != Absent && _writes[index].Kind == OrderedWriteKind.Put;
        }

        if (_committed.TryGet(key, out value))
        {
            LoadedValueBytes += key[0] == IOrderedStore.ValueKeyspace ? value.Length : 0;
            return true;
        }
        indices[key] = Absent;
        return false;
    }

    public IForwardCursor OpenCursor() => Merge(_committed.OpenCursor(), end: null);

    public IForwardCursor OpenCursor(byte[] end) => Merge(_committed.OpenCursor(end), end);

    private IForwardCursor Merge(IForwardCursor below, byte[]? end)
    {
        if (IsEmpty)
            return below;
        Sort();
        return new OverlayCursor(this, _writes, [.. _runs], below, end);
    }

    private void IndexDeferred(byte keyspace)
    {
        if (_deferred.Count == 0 || (_deferred.Keyspaces & (UInt128.One << keyspace)) == 0)
            return;

        _indices.EnsureCapacity(_writes.Count);
        for (var index = 0; index < _deferred.Count; index++)
            _indices[_writes[index].Key] = index;
        _deferred = default;
    }

    private void Add(OrderedWrite write)
    {
        if (_isDeferring)
        {
            _writes.Add(write);
            _deferred = (_writes.Count, _deferred.Keyspaces | (UInt128.One << write.Key.Span[0]));
            return;
        }

        IndexDeferred(write.Key.Span[0]);
        ref var index = ref CollectionsMarshal.GetValueRefOrAddDefault(_indices, write.Key, out var exists);
        if (exists && index != Absent)
        {
            _writes[index] = write;
            return;
        }

        index = _writes.Count;
        _writes.Add(write);
    }

    /// <summary>Sorts the writes added since the last call into a new run.</summary>
    private void Sort()
    {
        if (_sorted == _writes.Count)
            return;
        var run = new int[_writes.Count - _sorted];
        for (var i = 0; i < run.Length; i++)
            run[i] = _sorted + i;
        Array.Sort(run, Compare);
        _sorted = _writes.Count;

        while (_runs.Count > 0 && _runs[^1].Length < 2 * run.Length)
        {
            run = Merge(_runs[^1], run);
            _runs.RemoveAt(_runs.Count - 1);
        }

        _runs.Add(run);
    }

    private int[] Merge(int[] left, int[] right)
    {
        var merged = new int[left.Length + right.Length];
        for (var (i, l, r) = (0, 0, 0); i < merged.Length; i++)
        {
            var takeLeft = r == right.Length || (l < left.Length && Compare(left[l], right[r]) < 0);
            merged[i] = takeLeft ? left[l++] : right[r++];
        }

        return merged;
    }

    private int Compare(int left, int right)
    {
        Steps++;
        return _writes[left].Key.Span.SequenceCompareTo(_writes[right].Key.Span);
    }

    /// <summary>
    /// Compares keys by their bytes and supports lookups by span. Its hash is seeded, so clients cannot create collisions.
    /// </summary>
    private sealed class BytesComparer
        : IEqualityComparer<ReadOnlyMemory<byte>>, IAlternateEqualityComparer<ReadOnlySpan<byte>, ReadOnlyMemory<byte>>
    {
        public static readonly BytesComparer Instance = new();

        public bool Equals(ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right) => left.Span.SequenceEqual(right.Span);

        public int GetHashCode(ReadOnlyMemory<byte> key) => GetHashCode(key.Span);

        public bool Equals(ReadOnlySpan<byte> alternate, ReadOnlyMemory<byte> other) => alternate.SequenceEqual(other.Span);

        public int GetHashCode(ReadOnlySpan<byte> alternate)
        {
            var hash = new HashCode();
            hash.AddBytes(alternate);
            return hash.ToHashCode();
        }

        public ReadOnlyMemory<byte> Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
    }
}
