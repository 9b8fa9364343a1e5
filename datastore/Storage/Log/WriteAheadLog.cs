// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Storage.Disk;

namespace Raft.Storage.Log;

/// <summary>
/// The write-ahead log with group commit: while the disk syncs one batch, new writes are queued, and the next sync makes all of them
/// durable. Throughput therefore increases with load, and a write usually waits for at most two syncs.
/// </summary>
/// <remarks>
/// A dedicated thread writes the batches. Under low load, another thread can write its own batch instead, which saves two context switches;
/// see <see cref="TryWriteInline"/>.
/// </remarks>
/// <example>
/// <c>tests/Unit/Datastore/Storage/ExampleTests.cs</c> compiles and runs this example.
/// <code>
/// SegmentedLog.Create(disk, options, identity); // only on the first start
/// var (log, recovered) = WriteAheadLog.Open(disk, options, identity);
///
/// var write = new LogWrite(Sequence: 1, hardState, Entries: [], Snapshot: null);
/// log.Append(write, (_, error) => isDurable = error is null); // the callback runs after the sync
/// log.Dispose(); // completes the pending writes
/// </code>
/// </example>
public sealed class WriteAheadLog : IWriteAheadLog, ISpareLog, IDisposable
{
    /// <summary>The write latency threshold (2 ms). <see cref="TryWriteInline"/> returns false if the previous write took longer.</summary>
    private static readonly long FastWriteTicksMax = Stopwatch.Frequency / 500;

    private readonly SegmentedLog _log;
    private readonly Thread _writer;
    private readonly object _gate = new();

    // Protected by _gate.
    private List<PendingWrite> _pending = [];
    private EntryId _compactionTarget;
    private bool _isWriting;
    private int _inlineThread;
    private bool _isStopping;
    private LogFailedException? _failure;

    // The deletions of spare segments, which only the event loop starts.
    private volatile Task _dropping = Task.CompletedTask;

    // Owned by the thread that has set _isWriting.
    private readonly List<LogWrite> _writes = [];
    private List<PendingWrite> _batch = [];
    private EntryId _compacted = EntryId.Zero;
    private Task _deletion = Task.CompletedTask;

    private long _lastWriteTicks;
    private Task _preparation = Task.CompletedTask;

    /// <summary>Starts the writer thread.</summary>
    /// <param name="log">The underlying log. This instance takes ownership of it.</param>
    public WriteAheadLog(SegmentedLog log)
    {
        _log = log;
        _writer = new Thread(RunWriter) { IsBackground = true, Name = "log writer" };
        _writer.Start();
    }

    /// <summary>Receives the duration of each batch of writes. Set it before the first write.</summary>
    public Action<TimeSpan>? Synced { get; set; }

    public LogIndex Oldest => _log.Spare.Oldest;

    public IReadOnlyList<SpareSegment> Segments => _log.Spare.Segments;

    /// <inheritdoc cref="SpareLog.Bytes"/>
    public long SpareBytes => _log.Spare.Bytes;

    /// <summary>Opens a log and starts the writer thread.</summary>
    /// <exception cref="CorruptLogException">The log is damaged. No files were modified.</exception>
    /// <exception cref="ForeignLogException">The log belongs to another member. No files were modified.</exception>
    public static (WriteAheadLog Log, RecoveredLog Recovered) Open(IDisk disk, LogOptions options, LogIdentity identity)
    {
        var (log, recovered) = SegmentedLog.Open(disk, options, identity);
        return (new(log), recovered);
    }

    public void Append(LogWrite write, Action<LogWrite, Exception?> completed)
    {
        Exception? rejection;
        lock (_gate)
        {
            rejection = _failure ?? (_isStopping ? new ObjectDisposedException(nameof(WriteAheadLog)) : (Exception?)null);
            if (rejection is null)
            {
                _pending.Add(new(write, completed));
                if (!_isWriting && _inlineThread != Environment.CurrentManagedThreadId)
                {
                    Monitor.Pulse(_gate);
                }
            }
        }

        if (rejection is not null)
        {
            completed(write, rejection);
        }
    }

    public void CompactUpTo(EntryId last)
    {
        lock (_gate)
        {
            if (last.Index > _compactionTarget.Index)
            {
                _compactionTarget = last;
                Monitor.Pulse(_gate);
            }
        }
    }

    public Task<(EntryId Previous, IReadOnlyList<LogEntry> Entries)?> ReadAsync(LogIndex from, LogIndex last) => Task.Factory.StartNew(
        () => _log.Spare.Read(from, last), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public void DropBefore(LogIndex index)
    {
        if (_log.Spare.DropBefore(index) is { } delete)
        {
            _dropping = _dropping.ContinueWith(
                previous =>
                {
                    previous.GetAwaiter().GetResult();
                    delete();
                },
                CancellationToken.None, TaskContinuationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    /// <summary>Returns the files that the next start needs. Thread-safe.</summary>
    public IEnumerable<NeededFile> ListNeededFiles() => _log.Spare.ListNeededFiles();

    /// <summary>Deletes the whole spare log before it returns. Call this before any other method.</summary>
    public void DropSpare() => _log.Spare.DropBefore(new(ulong.MaxValue))?.Invoke();

    /// <summary>Completes the pending writes, then stops the thread and closes the files.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isStopping = true;
            Monitor.Pulse(_gate);
        }

        _writer.Join();
        _preparation.Wait();
        Task.WhenAll(_deletion, _dropping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        _log.Dispose();
    }

    /// <summary>
    /// Tries to let the calling thread write the next batch instead of the writer thread. If this method returns true, subsequent calls to
    /// <see cref="Append"/> do not wake the writer thread, and the caller must call <see cref="WritePending"/> afterwards. Returns false if
    /// the last write was slow, because the caller should not wait for a slow disk.
    /// </summary>
    public bool TryWriteInline()
    {
        if (Volatile.Read(ref _lastWriteTicks) > FastWriteTicksMax)
        {
            return false;
        }

        lock (_gate)
        {
            _inlineThread = Environment.CurrentManagedThreadId;
        }

        return true;
    }

    /// <summary>
    /// Persists the pending writes and invokes their callbacks. Returns immediately if another thread is writing; that thread also handles
    /// the pending writes.
    /// </summary>
    public void WritePending()
    {
        lock (_gate)
        {
            if (_inlineThread == Environment.CurrentManagedThreadId)
            {
                _inlineThread = 0;
            }

            if (_isWriting || _isStopping || _pending.Count == 0)
            {
                return;
            }

            TakeBatch();
        }

        WriteBatch();
        EndWrite();
    }

    private bool HasWork => _pending.Count > 0 || _compactionTarget != _compacted || _isStopping || _failure is not null;

    private void RunWriter()
    {
        while (WaitForWork(out var compactionTarget))
        {
            WriteBatch();
            Compact(compactionTarget);
            EndWrite();
        }
    }

    /// <summary>
    /// Waits for work and takes the next batch. Returns false if the log has failed, or has stopped and has no more work.
    /// </summary>
    private bool WaitForWork(out EntryId compactionTarget)
    {
        lock (_gate)
        {
            while (_isWriting || !HasWork)
            {
                Monitor.Wait(_gate);
            }

            TakeBatch();
            compactionTarget = _compactionTarget;
            return _failure is null && (_batch.Count > 0 || compactionTarget != _compacted);
        }
    }

    private void TakeBatch()
    {
        _isWriting = true;
        (_batch, _pending) = (_pending, _batch);
    }

    private void WriteBatch()
    {
        try
        {
            ThrowIfDeletionFailed();
            _writes.AddRange(_batch.Select(static pending => pending.Write));
            Write(_writes);
            Complete(_batch, null);
            _batch.Clear();
            _writes.Clear();
        }
        catch (Exception cause)
        {
            // After any exception, the state of the disk is unknown.
            Fail(_batch, new LogFailedException(cause));
        }
    }

    /// <summary>
    /// Compacts the log. The segments are retired in the background, because a deletion can block for seconds, for example while the file
    /// system discards the blocks.
    /// </summary>
    private void Compact(EntryId last)
    {
        try
        {
            if (_failure is not null || last == _compacted)
            {
                return;
            }

            if (_log.ReleaseSegments(last) is { Length: > 0 } released)
            {
                // Waiting for the previous deletion keeps the order, and applies backpressure before the disk fills up.
                _deletion.GetAwaiter().GetResult();
                _deletion = Task.Factory.StartNew(
                    () => _log.Spare.Retire(released), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }

            _compacted = last;
        }
        catch (Exception cause)
        {
            Fail([], new LogFailedException(cause));
        }
    }

    private void ThrowIfDeletionFailed()
    {
        if ((_deletion.IsFaulted ? _deletion : _dropping) is { IsFaulted: true } failed)
        {
            failed.GetAwaiter().GetResult();
        }
    }

    /// <summary>Marks the current write as finished, and wakes the writer thread if there is more work.</summary>
    private void EndWrite()
    {
        if (_log.NeedsNextSegment && _preparation.IsCompleted)
        {
            _preparation = Task.Factory.StartNew(
                PrepareNextSegment, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }

        lock (_gate)
        {
            _isWriting = false;
            if (HasWork)
            {
                Monitor.Pulse(_gate);
            }
        }
    }

    private void Write(List<LogWrite> writes)
    {
        if (writes.Count == 0)
        {
            return;
        }

        var started = Stopwatch.GetTimestamp();
        var syncs = _log.Append(writes);
        var duration = Stopwatch.GetTimestamp() - started;
        Volatile.Write(ref _lastWriteTicks, duration);
        StorageMetrics.LogSyncSeconds.Record(Stopwatch.GetElapsedTime(0, duration).TotalSeconds / syncs);
        Synced?.Invoke(Stopwatch.GetElapsedTime(0, duration));
        StorageMetrics.LogSyncs.Add(syncs);
        StorageMetrics.LogWrites.Add(writes.Count);
    }

    /// <summary>Fails the batch and all pending writes, in order. <see cref="Append"/> rejects subsequent writes.</summary>
    private void Fail(List<PendingWrite> batch, LogFailedException failure)
    {
        List<PendingWrite> pending;
        lock (_gate)
        {
            _failure = failure;
            (pending, _pending) = (_pending, []);
        }

        Complete(batch, failure);
        Complete(pending, failure);
    }

    /// <summary>Prepares the next segment in the background. On failure, the segment is created on demand instead.</summary>
    private void PrepareNextSegment()
    {
        try
        {
            _log.PrepareNextSegment();
        }
        catch (IOException)
        {
            // Ignore the error. If it persists, the log fails when it starts the next segment.
        }
    }

    private static void Complete(List<PendingWrite> batch, Exception? failure)
    {
        foreach (var (write, completed) in batch)
        {
            completed(write, failure);
        }
    }

    private readonly record struct PendingWrite(LogWrite Write, Action<LogWrite, Exception?> Completed);
}
