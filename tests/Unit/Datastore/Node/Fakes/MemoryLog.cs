// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;

namespace Raft.Node.Tests.Fakes;

/// <summary>An in-memory log. Writes become durable when <see cref="Sync"/> is called.</summary>
internal sealed class MemoryLog : IWriteAheadLog
{
    private readonly Queue<(LogWrite Write, Action<LogWrite, Exception?> Completed)> _pending = new();
    private readonly List<LogEntry> _entries = [];
    private HardState _hardState;
    private EntryId _base;

    /// <summary>Whether the log is paused. While it is paused, <see cref="Sync"/> does nothing.</summary>
    public bool IsPaused { get; set; }

    /// <summary>If not null, all further writes fail with this error.</summary>
    public Exception? Fault { get; set; }

    public int Writes { get; private set; }

    public EntryId Base => _base;

    public void Append(LogWrite write, Action<LogWrite, Exception?> completed) => _pending.Enqueue((write, completed));

    public void CompactUpTo(EntryId last)
    {
        _entries.RemoveAll(entry => entry.Id.Index <= last.Index);
        _base = last;
    }

    /// <summary>Completes the pending writes.</summary>
    /// <returns>Whether any write was completed.</returns>
    public bool Sync()
    {
        var any = false;
        while (!IsPaused && _pending.TryDequeue(out var pending))
        {
            any = true;
            if (Fault is null)
                Store(pending.Write);
            pending.Completed(pending.Write, Fault);
        }

        return any;
    }

    /// <summary>Completes the oldest pending write, even if the log is paused.</summary>
    public void SyncOldest()
    {
        var (write, completed) = _pending.Dequeue();
        Store(write);
        completed(write, null);
    }

    /// <summary>Drops the pending writes and returns the durable contents.</summary>
    public RecoveredLog Crash()
    {
        _pending.Clear();
        IsPaused = false;
        return new RecoveredLog(_hardState, _base, [.. _entries]);
    }

    private void Store(LogWrite write)
    {
        Writes++;
        _hardState = write.HardState ?? _hardState;
        if (write.Snapshot is { } snapshot)
        {
            _entries.Clear();
            _base = snapshot;
        }

        if (write.Entries.Count > 0)
        {
            var first = write.Entries[0].Id.Index;
            _entries.RemoveAll(entry => entry.Id.Index >= first);
            Assert.Equal(_entries.Count > 0 ? _entries[^1].Id.Index.Next : _base.Index.Next, first);
            _entries.AddRange(write.Entries);
        }
    }
}
