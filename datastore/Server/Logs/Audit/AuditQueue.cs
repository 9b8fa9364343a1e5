// SPDX-License-Identifier: Apache-2.0

using System.Buffers;

namespace Raft.Server.Logs.Audit;

/// <summary>
/// The lines that wait for the destination, in order. Each class has its own buffer, so that a flood of one cannot push out another.
/// Thread-safe; one thread takes the lines.
/// </summary>
internal sealed class AuditQueue(TimeProvider time)
{
    /// <summary>The size of the buffer of each <see cref="AuditClass"/>, in bytes.</summary>
    private static readonly long[] BufferBytes = [1 << 20, 1 << 20, 4 << 20, 2 << 20];

    /// <summary>Not a <see cref="Lock"/>, because the thread waits on it.</summary>
    private readonly object _monitor = new();
    private readonly long[] _bytes = new long[BufferBytes.Length];
    private AuditBatch _waiting = new();
    private bool _isClosed;

    /// <summary>Returns false if the line is dropped. It never waits for the destination.</summary>
    /// <param name="buffer">The class whose buffer the line takes.</param>
    public bool TryAdd(ReadOnlySpan<byte> line, AuditClass kind, AuditClass buffer)
    {
        lock (_monitor)
        {
            if (_waiting.IsEmpty)
                Monitor.Pulse(_monitor);
            if (_bytes[(int)buffer] + line.Length > BufferBytes[(int)buffer])
            {
                _waiting.Dropped[(int)kind]++;
                _waiting.FirstDrop ??= time.GetUtcNow();
                return false;
            }

            _bytes[(int)buffer] += line.Length;
            _waiting.Bytes[(int)buffer] += line.Length;
            _waiting.Add(line);
            return true;
        }
    }

    /// <summary>Frees the buffers of the previous batch, and waits for the next. Returns null once the queue is closed and empty.</summary>
    public AuditBatch? Take(AuditBatch? written)
    {
        lock (_monitor)
        {
            for (var buffer = 0; buffer < BufferBytes.Length; buffer++)
                _bytes[buffer] -= written?.Bytes[buffer] ?? 0;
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
    private const int BlockBytes = 64 * 1024;

    private readonly List<ArraySegment<byte>> _blocks = [];

    public long[] Bytes { get; } = new long[(int)AuditClass.Read + 1];

    public long[] Dropped { get; } = new long[(int)AuditClass.Read + 1];

    public DateTimeOffset? FirstDrop { get; set; }

    public bool IsEmpty => _blocks.Count == 0 && FirstDrop is null;

    public void Add(ReadOnlySpan<byte> line)
    {
        if (_blocks is not [.., var last] || last.Count + line.Length > last.Array!.Length)
            _blocks.Add(last = new(ArrayPool<byte>.Shared.Rent(Math.Max(BlockBytes, line.Length)), 0, 0));
        line.CopyTo(last.Array.AsSpan(last.Count));
        _blocks[^1] = new(last.Array!, 0, last.Count + line.Length);
    }

    /// <summary>Passes on the lines, a block of whole lines at a time, and releases their memory.</summary>
    public void Drain(Action<ReadOnlySpan<byte>> write)
    {
        foreach (var block in _blocks)
        {
            write(block);
            ArrayPool<byte>.Shared.Return(block.Array!);
        }

        _blocks.Clear();
    }
}
