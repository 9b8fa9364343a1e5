// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;
using Record = System.Collections.Generic.KeyValuePair<byte[], byte[]>;

namespace Raft.Backup;

/// <summary>
/// Keeps the result of an import in memory. An import looks up single keys, so the records are sorted only once a scan needs them. Not
/// thread-safe.
/// </summary>
internal sealed class ImportedRecords : IOrderedStore
{
    private readonly Dictionary<byte[], byte[]> _records = new(KeyEquality.Instance);
    private SortedRecords? _sorted;

    public byte[]? Get(ReadOnlySpan<byte> key) => _records.TryGetValue(key.ToArray(), out var value) ? [.. value] : null;

    public IOrderedCursor OpenCursor() => OpenView().OpenCursor();

    public IOrderedReader OpenView() => _sorted ??= new(_records);

    public void Write(OrderedBatch batch)
    {
        _sorted = null;
        foreach (var (kind, key, value) in batch.Span)
        {
            if (kind == OrderedWriteKind.Put)
                _records[key.ToArray()] = value.ToArray();
            else if (kind == OrderedWriteKind.Delete)
                _records.Remove(key.ToArray());
            else
                throw new NotSupportedException("An import deletes no ranges.");
        }
    }

    public void Dispose()
    {
    }

    private sealed class KeyEquality : IEqualityComparer<byte[]>
    {
        public static readonly KeyEquality Instance = new();

        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public int GetHashCode(byte[] key)
        {
            var hash = new HashCode();
            hash.AddBytes(key);
            return hash.ToHashCode();
        }
    }

    private sealed class SortedRecords : IOrderedReader
    {
        private readonly Record[] _records;

        public SortedRecords(Dictionary<byte[], byte[]> records)
        {
            _records = [.. records];
            Array.Sort(_records, static (left, right) => left.Key.AsSpan().SequenceCompareTo(right.Key));
        }

        public byte[]? Get(ReadOnlySpan<byte> key)
        {
            using var cursor = OpenCursor();
            return cursor.SeekAtOrAfter(key) && cursor.Key.SequenceEqual(key) ? cursor.Value.ToArray() : null;
        }

        public IOrderedCursor OpenCursor() => new RecordCursor(_records);

        public void Dispose()
        {
        }
    }

    private sealed class RecordCursor(Record[] records) : IOrderedCursor
    {
        private int _index;

        public ReadOnlySpan<byte> Key => records[_index].Key;

        public ReadOnlySpan<byte> Value => records[_index].Value;

        public bool SeekAtOrAfter(ReadOnlySpan<byte> key)
        {
            var found = records.AsSpan().BinarySearch(new SoughtKey(key.ToArray()));
            _index = found >= 0 ? found : ~found;
            return _index < records.Length;
        }

        public bool MoveNext() => ++_index < records.Length;

        public void Dispose()
        {
        }
    }

    private readonly struct SoughtKey(byte[] key) : IComparable<Record>
    {
        public int CompareTo(Record other) => key.AsSpan().SequenceCompareTo(other.Key);
    }
}
