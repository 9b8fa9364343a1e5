// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;
using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>An immutable view of the store.</summary>
internal sealed class RocksView : IOrderedReader
{
    private readonly Generation _generation;
    private readonly RocksSettings _settings;
    private readonly RocksSnapshot _snapshot;
    private int _disposed;

    /// <param name="generation">The database. The caller has acquired a reference, which the view releases when it is disposed.</param>
    public RocksView(Generation generation, RocksSettings settings)
    {
        _generation = generation;
        _settings = settings;
        _snapshot = generation.Database.CreateSnapshot();
    }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        ObjectDisposedException.ThrowIf(_disposed != 0, this);
        return _generation.Get(_snapshot, key);
    }

    public bool TryCopy(ReadOnlySpan<byte> key, Span<byte> target, long rangeKeys)
    {
        ObjectDisposedException.ThrowIf(_disposed != 0, this);
        using var value = _generation.Pin(_snapshot, key, RocksSettings.IsWorthCaching(target.Length, rangeKeys));
        return value.Exists && value.Span.Length == target.Length && value.Span.TryCopyTo(target);
    }

    public void EmptyCaches() => _settings.EmptyCaches();

    public IOrderedCursor OpenCursor() => OpenCursor(end: null);

    public IOrderedCursor OpenCursor(byte[]? end) => Open(end, family: null);

    public IOrderedCursor OpenValueCursor() => Open(end: null, _generation.Database.ValueFamily);

    private RocksCursor Open(byte[]? end, nint? family)
    {
        ObjectDisposedException.ThrowIf(_disposed != 0, this);
        return _generation.TryAcquire()
            ? new RocksCursor(_generation, _snapshot, end, family)
            : throw new ObjectDisposedException(nameof(RocksView));
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 0)
        {
            _snapshot.Dispose();
            _generation.Release();
        }
    }
}

/// <summary>
/// A RocksDB iterator. <see cref="Key"/> and <see cref="Value"/> point to memory owned by RocksDB, which is valid until the cursor moves.
/// </summary>
internal sealed unsafe class RocksCursor : IOrderedCursor
{
    private readonly Generation _generation;
    private readonly BoundedReadOptions? _bound;
    private nint _handle;
    private readonly bool _readsKeys;
    private SkipMeter _skips = new();
    private byte[] _soughtKey = [];
    private bool _isValid;
    private long _moves;

    // A scan reads each value more than once, so the cursor caches its address until the next move.
    private byte* _value;
    private nuint _valueLength;

    /// <param name="generation">The database. The caller has acquired a reference, which the cursor releases when it is disposed.</param>
    /// <param name="snapshot">The snapshot to read, or null for the latest state.</param>
    /// <param name="end">The exclusive upper bound, or null if there is none.</param>
    /// <param name="family">The column family of an unbounded cursor, or null for the default one.</param>
    public RocksCursor(Generation generation, RocksSnapshot? snapshot, byte[]? end, nint? family = null)
    {
        _generation = generation;
        _bound = end is null ? null : new BoundedReadOptions(snapshot, end);
        var database = generation.Database;
        _readsKeys = family is null;
        _handle = _bound is null ? database.OpenIterator(snapshot, family ?? database.DefaultFamily) : database.OpenIterator(_bound);
    }

    public long SkippedEntries => _skips.Estimate;

    public ReadOnlySpan<byte> Key
    {
        get
        {
            var data = NativeRocks.GetKey(ValidHandle(), out var length);
            return new(data, checked((int)length));
        }
    }

    public ReadOnlySpan<byte> Value
    {
        get
        {
            var handle = ValidHandle();
            if (_value is null)
            {
                _value = NativeRocks.GetValue(handle, out var length);
                _valueLength = length;
            }

            return new(_value, checked((int)_valueLength));
        }
    }

    public bool SeekAtOrAfter(ReadOnlySpan<byte> key)
    {
        _soughtKey = key.ToArray();
        _skips.BeginMove();
        fixed (byte* pointer = _soughtKey)
        {
            NativeRocks.SeekAtOrAfter(Handle(), pointer, (nuint)key.Length);
        }

        return EndMove();
    }

    public bool MoveNext()
    {
        _skips.BeginMove();
        NativeRocks.Next(ValidHandle());
        return EndMove();
    }

    public void Dispose()
    {
        if (_handle != 0)
        {
            NativeRocks.DestroyIterator(_handle);
            _handle = 0;
            _bound?.Dispose();
            var deleted = _skips.Deleted;
            StorageMetrics.KeysVisited.Add(_moves + deleted + _skips.HiddenInFiles);
            _generation.Purge.AddSkipped(deleted);
            _generation.Release();
        }
    }

    private nint Handle()
    {
        ObjectDisposedException.ThrowIf(_handle == 0, this);
        return _handle;
    }

    /// <summary>
    /// Returns the handle, or throws if the cursor is not positioned on a key. RocksDB does not check this and would crash.
    /// </summary>
    private nint ValidHandle() =>
        _isValid ? Handle() : throw new InvalidOperationException("The cursor is not positioned on a key.");

    private bool EndMove()
    {
        _moves++;
        var hidden = _skips.EndMove();
        var isValid = UpdateValidity();
        if (hidden > 0 && _readsKeys)
        {
            _generation.Purge.AddHidden(hidden, _soughtKey, isValid ? Key : _bound is null ? default : _bound.End);
        }

        return isValid;
    }

    private bool UpdateValidity()
    {
        _value = null;
        _isValid = NativeRocks.IsValid(_handle) != 0;
        if (!_isValid)
        {
            // An iterator also becomes invalid after a read error, so check its status.
            var message = nint.Zero;
            NativeRocks.GetError(_handle, ref message);
            try
            {
                RocksException.ThrowIf(message);
            }
            catch (RocksException error)
            {
                throw _generation.ReadError(error);
            }
        }

        return _isValid;
    }
}
