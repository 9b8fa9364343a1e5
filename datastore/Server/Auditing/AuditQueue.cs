// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Auditing;

/// <summary>
/// The lines that wait for the destination, in order. Each class has its own room, so that a flood of one cannot push out another.
/// Thread-safe; one thread takes the lines.
/// </summary>
internal sealed class AuditQueue(TimeProvider time)
{
    /// <summary>The room of each <see cref="AuditClass"/>, in bytes.</summary>
    private static readonly long[] Room = [1 << 20, 1 << 20, 4 << 20, 2 << 20];

    /// <summary>Not a <see cref="Lock"/>, because the thread waits on it.</summary>
    private readonly object _monitor = new();
    private readonly long[] _bytes = new long[Room.Length];
    private AuditBatch _waiting = new();
    private bool _isClosed;

    /// <summary>Returns false if the line is dropped. It never waits for the destination.</summary>
    /// <param name="room">The class whose room the line takes.</param>
    public bool TryAdd(byte[] line, AuditClass kind, AuditClass room)
    {
        lock (_monitor)
        {
            if (_waiting.IsEmpty)
                Monitor.Pulse(_monitor);
            if (_bytes[(int)room] + line.Length > Room[(int)room])
            {
                _waiting.Dropped[(int)kind]++;
                _waiting.FirstDrop ??= time.GetUtcNow();
                return false;
            }

            _bytes[(int)room] += line.Length;
            _waiting.Bytes[(int)room] += line.Length;
            _waiting.Lines.Add(line);
            return true;
        }
    }

    /// <summary>Frees the room of the previous batch, and waits for the next. Returns null once the queue is closed and empty.</summary>
    public AuditBatch? Take(AuditBatch? written)
    {
        lock (_monitor)
        {
            for (var room = 0; room < Room.Length; room++)
                _bytes[room] -= written?.Bytes[room] ?? 0;
            while (_waiting.IsEmpty && !_isClosed)
                Monitor.Wait(_monitor);
            (var batch, _waiting) = (_waiting, new());
            return batch.IsEmpty ? null : batch;
        }
    }

    public void Close()
    {
        lock (_monitor)
        {
            _isClosed = true;
            Monitor.Pulse(_monitor);
        }
    }
}

/// <summary>Lines, and the number of lines that were dropped among them. The arrays have an element for each class.</summary>
internal sealed class AuditBatch
{
    public List<byte[]> Lines { get; } = [];

    public long[] Bytes { get; } = new long[(int)AuditClass.Read + 1];

    public long[] Dropped { get; } = new long[(int)AuditClass.Read + 1];

    public DateTimeOffset? FirstDrop { get; set; }

    public bool IsEmpty => Lines.Count == 0 && FirstDrop is null;
}
