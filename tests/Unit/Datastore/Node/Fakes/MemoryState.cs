// SPDX-License-Identifier: Apache-2.0

using Raft.InMemory;
using Raft.KeyValue.Ports;
using Raft.Node.Ports;

namespace Raft.Node.Tests.Fakes;

/// <summary>An in-memory store that reverts to its last flush after a crash.</summary>
internal sealed class MemoryState : IStateStore
{
    private readonly InMemoryOrderedStore _current = new();
    private readonly InMemoryOrderedStore _durable = new();
    private readonly InMemoryOrderedStore _flushing = new();

    private TaskCompletionSource? _pausedFlush;

    public int Flushes { get; private set; }

    /// <summary>Whether a flush completes only when <see cref="CompleteFlush"/> is called.</summary>
    public bool PausesFlushes { get; set; }

    /// <summary>Whether all writes fail.</summary>
    public bool IsBroken { get; set; }

    /// <summary>Whether all writes fail with <see cref="Damage"/>.</summary>
    public bool IsDamaged { get; set; }

    /// <summary>If set, all writes fail with this error.</summary>
    public Exception? WriteError { get; set; }

    /// <summary>If set, taking a snapshot fails with this error.</summary>
    public Exception? SnapshotError { get; set; }

    public bool MayStall { get; set; }

    public static IOException Damage { get; } = new("A checksum is wrong.");

    /// <summary>The number of atomic batches that were written.</summary>
    public int Batches { get; private set; }

    public (long Total, long InUse) SizeBytes => (0, 0);

    public IOrderedReader OpenView() => _current.OpenView();

    public void Write(OrderedBatch batch)
    {
        if (IsBroken)
            throw new IOException("The disk is broken.");
        if (IsDamaged)
            throw Damage;
        if (WriteError is not null)
            throw WriteError;
        Batches++;
        _current.Write(batch);
    }

    public byte[]? Get(ReadOnlySpan<byte> key) => _current.Get(key);

    public IOrderedCursor OpenCursor() => _current.OpenCursor();

    public Task FlushAsync()
    {
        Flushes++;
        if (PausesFlushes)
        {
            _flushing.ReplaceWith(_current);
            _pausedFlush = new TaskCompletionSource();
            return _pausedFlush.Task;
        }

        _durable.ReplaceWith(_current);
        return Task.CompletedTask;
    }

    /// <summary>Completes the paused flush. Only data written before the flush started becomes durable.</summary>
    public void CompleteFlush()
    {
        _durable.ReplaceWith(_flushing);
        _pausedFlush!.SetResult();
    }

    public IStateSnapshot TakeSnapshot() => SnapshotError is null ? new Snapshot(_current.Clone()) : throw SnapshotError;

    public Action SwitchTo(IReceivedSnapshot snapshot)
    {
        _current.ReplaceWith(((Snapshot)snapshot).Content);
        return () => _durable.ReplaceWith(_current);
    }

    /// <summary>Returns the contents of the given keyspaces as text. The first byte of a key is its keyspace.</summary>
    public string Dump(ReadOnlySpan<byte> keyspaces)
    {
        var selected = keyspaces.ToArray();
        return string.Join('\n', _current.Content.Where(entry => selected.Contains(entry.Key[0]))
            .Select(static entry => $"{Convert.ToHexString(entry.Key)}={Convert.ToHexString(entry.Value)}"));
    }

    /// <summary>Drops all writes after the last flush.</summary>
    public void Crash() => _current.ReplaceWith(_durable);

    public void Dispose()
    {
    }

    internal sealed class Snapshot(InMemoryOrderedStore content) : IStateSnapshot, IReceivedSnapshot
    {
        public InMemoryOrderedStore Content => content;

        public IReadOnlyList<(string Path, long LengthBytes)> Files => [];

        public Stream OpenFile(string path) => Stream.Null;

        public Task VerifyAsync() => Task.CompletedTask;

        public ValueTask WriteAsync(string path, ReadOnlyMemory<byte> data, CancellationToken cancellation) => default;

        public ValueTask CompleteAsync(CancellationToken cancellation) => default;

        public void Dispose()
        {
        }
    }
}
