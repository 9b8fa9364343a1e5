// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Disk;

namespace Raft.InMemory;

/// <summary>
/// A simulated disk that loses unsynced changes in a crash. Each 512-byte sector of an unsynced write is either written or lost at random,
/// and so is each unsynced change to a directory entry. Files can be created and renamed concurrently, but each file has only one writer.
/// </summary>
public sealed class InMemoryDisk : IDisk
{
    private const int SectorBytes = 512;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Content> _names = [];
    private Dictionary<string, Content> _durableNames = [];

    /// <summary>Called before each change. It can throw an exception to simulate an error.</summary>
    public Action OnOperation { get; set; } = static () => { };

    /// <summary>The number of changes that succeed before the disk starts to fail.</summary>
    public int OperationsUntilFailure { get; set; } = int.MaxValue;

    /// <summary>Called during each successful file sync.</summary>
    public Action OnSync { get; set; } = static () => { };

    /// <summary>Called before each deletion. Other operations can run during the call.</summary>
    public Action<string> OnDelete { get; set; } = static _ => { };

    /// <summary>The total disk capacity, in bytes.</summary>
    public long CapacityBytes { get; set; } = long.MaxValue;

    /// <summary>The number of successful file syncs.</summary>
    public int Syncs { get; private set; }

    /// <summary>The current contents of a file, including unsynced writes.</summary>
    public byte[] this[string name]
    {
        get => _names[name].Bytes;
        set => _names[name] = new Content(value);
    }

    public IReadOnlyList<string> List()
    {
        lock (_lock)
        {
            return [.. _names.Keys.Order(StringComparer.Ordinal)];
        }
    }

    public string Describe(string name) => $"memory/{name}";

    public IDiskFile Create(string name, long lengthBytes)
    {
        lock (_lock)
        {
            CountChange();
            if (_names.Values.Sum(content => (long)content.Bytes.Length) + lengthBytes > CapacityBytes)
                throw new IOException("No space left on device.");
            var content = new Content(new byte[lengthBytes]);
            _names[name] = content;
            return new MemoryFile(this, content);
        }
    }

    public IDiskFile Open(string name)
    {
        lock (_lock)
        {
            return _names.TryGetValue(name, out var content) ? new MemoryFile(this, content) : throw new FileNotFoundException(name);
        }
    }

    public void Rename(string from, string to)
    {
        lock (_lock)
        {
            CountChange();
            _names.Remove(from, out var content);
            _names[to] = content ?? throw new FileNotFoundException(from);
        }
    }

    public void Delete(string name)
    {
        OnDelete(name);
        lock (_lock)
        {
            CountChange();
            _names.Remove(name);
        }
    }

    public void SyncDirectory()
    {
        lock (_lock)
        {
            CountChange();
            _durableNames = new Dictionary<string, Content>(_names);
        }
    }

    /// <summary>Simulates a power failure and returns a new disk with the data that survived.</summary>
    /// <param name="random">Returns a random number from 0 (inclusive) to its argument (exclusive).</param>
    /// <param name="renamesAtomically">Whether a renamed file has exactly one of its names afterwards, as with a journal.</param>
    public InMemoryDisk Crash(Func<int, int> random, bool renamesAtomically = false)
    {
        var disk = new InMemoryDisk { CapacityBytes = CapacityBytes };
        var isMoved = _durableNames.Values.Intersect(_names.Values).Where(_ => renamesAtomically)
            .ToDictionary(static content => content, _ => random(2) == 0);
        foreach (var name in _durableNames.Keys.Union(_names.Keys).Order(StringComparer.Ordinal))
        {
            var (durable, current) = (_durableNames.GetValueOrDefault(name), _names.GetValueOrDefault(name));
            var isCurrent = ReferenceEquals(durable, current)
                || ((durable ?? current) is { } file && isMoved.TryGetValue(file, out var moved) ? moved : random(2) == 0);
            if ((isCurrent ? current : durable) is { } content)
                disk._names[name] = new Content(content.AfterCrash(random)) { LastSyncedOffset = content.LastSyncedOffset };
        }

        disk._durableNames = new Dictionary<string, Content>(disk._names);
        return disk;
    }

    /// <summary>Returns an independent disk with the same contents, including unsynced writes.</summary>
    public InMemoryDisk Copy()
    {
        var copy = new InMemoryDisk { CapacityBytes = CapacityBytes };
        foreach (var (name, content) in _names)
            copy._names[name] = new Content([.. content.Bytes]) { LastSyncedOffset = content.LastSyncedOffset };
        copy._durableNames = new Dictionary<string, Content>(copy._names);
        return copy;
    }

    /// <summary>Returns the offset of the last synced write to a file, in bytes. Everything before it was already durable.</summary>
    public long LastSyncedOffset(string name) => _names[name].LastSyncedOffset;

    private void CountChange()
    {
        if (OperationsUntilFailure-- <= 0)
            throw new IOException("Input/output error.");
        OnOperation();
    }

    private sealed class Content(byte[] bytes)
    {
        private byte[] _durable = [.. bytes];

        private long _lastWriteOffset;

        /// <summary>The sectors that were written since the last sync.</summary>
        private readonly SortedSet<int> _unsynced = [];

        public byte[] Bytes { get; private set; } = bytes;

        public long LastSyncedOffset { get; set; }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            _lastWriteOffset = offset;
            bytes.CopyTo(Bytes.AsSpan((int)offset));
            MarkUnsynced((int)offset, (int)offset + bytes.Length);
        }

        public void SetLength(int length)
        {
            var bytes = Bytes;
            var before = bytes.Length;
            Array.Resize(ref bytes, length);
            Bytes = bytes;
            MarkUnsynced(Math.Min(before, length), Math.Max(before, length));
        }

        public void Sync()
        {
            if (_durable.Length != Bytes.Length)
                Array.Resize(ref _durable, Bytes.Length);
            foreach (var sector in _unsynced)
                CopySector(sector, Bytes, _durable);
            _unsynced.Clear();
            LastSyncedOffset = _lastWriteOffset;
        }

        public byte[] AfterCrash(Func<int, int> random)
        {
            var left = new byte[random(2) == 0 ? Bytes.Length : _durable.Length];
            _durable.AsSpan(0, Math.Min(left.Length, _durable.Length)).CopyTo(left);
            foreach (var sector in _unsynced)
            {
                if (random(2) == 0)
                    CopySector(sector, Bytes, left);
            }

            return left;
        }

        private void MarkUnsynced(int from, int until)
        {
            for (var sector = from / SectorBytes; sector * SectorBytes < until; sector++)
                _unsynced.Add(sector);
        }

        private static void CopySector(int sector, byte[] from, byte[] to)
        {
            var start = sector * SectorBytes;
            var end = Math.Min(start + SectorBytes, Math.Min(from.Length, to.Length));
            if (start < end)
                from.AsSpan(start, end - start).CopyTo(to.AsSpan(start));
        }
    }

    private sealed class MemoryFile(InMemoryDisk disk, Content content) : IDiskFile
    {
        public long LengthBytes => content.Bytes.Length;

        public int Read(long offset, Span<byte> buffer)
        {
            var available = content.Bytes.AsSpan((int)Math.Min(offset, content.Bytes.Length));
            var count = Math.Min(available.Length, buffer.Length);
            available[..count].CopyTo(buffer);
            return count;
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            if (offset + bytes.Length > content.Bytes.Length)
                SetLength(offset + bytes.Length);
            try
            {
                disk.CountChange();
            }
            catch
            {
                // Simulate a partial write before the failure.
                content.Write(offset, bytes[..(bytes.Length / 2)]);
                throw;
            }

            content.Write(offset, bytes);
        }

        public void Sync()
        {
            disk.CountChange();
            disk.Syncs++;
            disk.OnSync();
            content.Sync();
        }

        public void SetLength(long lengthBytes) => content.SetLength((int)lengthBytes);

        public void Dispose()
        {
        }
    }
}
