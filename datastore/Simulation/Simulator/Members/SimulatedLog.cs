// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Simulation.Disks;
using Raft.Storage.Log;
using Raft.World.Checks;

namespace Raft.Simulation.Members;

/// <summary>
/// The log of a running member: the production code with a simulated disk. A sync takes time, writes that arrive during a sync are batched
/// into the next sync, and the power can fail during any operation.
/// </summary>
internal sealed class SimulatedLog : IWriteAheadLog, ISpareLog
{
    private readonly SimulatedMember _member;
    private readonly SegmentedLog _log;
    private readonly Trace _trace;
    private readonly Queue<(LogWrite Write, Action<LogWrite, Exception?> Completed, long Step)> _pending = new();
    private readonly PendingAction _sync;
    private EntryId _discard;
    private EntryId _discarded;
    private LogFailedException? _failure;

    public SimulatedLog(SimulatedMember member, SegmentedLog log, LogImage durable, Trace trace)
    {
        (_member, _log, Durable, _trace) = (member, log, durable, trace);
        _sync = new PendingAction(member, member.Disk.DrawSyncMs, RunSync);
    }

    /// <summary>The completed writes, which must survive any crash.</summary>
    public LogImage Durable { get; }

    public int PendingWrites => _pending.Count;

    /// <summary>The last entry, which may not be durable yet.</summary>
    public EntryId Last => _member.Monitor.Memory.Last;

    public LogIndex Oldest => _log.Spare.Oldest;

    public IReadOnlyList<SpareSegment> Segments => _log.Spare.Segments;

    public Task<(EntryId Previous, IReadOnlyList<LogEntry> Entries)?> ReadAsync(LogIndex from, LogIndex last)
    {
        var read = new TaskCompletionSource<(EntryId, IReadOnlyList<LogEntry>)?>();
        _member.After(_member.Disk.DrawSyncMs(), () =>
        {
            try
            {
                read.SetResult(_log.Spare.Read(from, last));
            }
            catch (IOException error)
            {
                read.SetException(error);
            }
        });
        return read.Task;
    }

    public void DropBefore(LogIndex index)
    {
        if (_log.Spare.DropBefore(index) is { } delete)
            _member.After(_member.Disk.DrawSyncMs(), () => _member.Disk.Access(delete));
    }

    public void Append(LogWrite write, Action<LogWrite, Exception?> completed)
    {
        _member.CrashIfDue();
        if (_failure is not null)
        {
            completed(write, _failure);
            return;
        }

        _member.Monitor.OnAppend(write);
        _pending.Enqueue((write, completed, _trace.Step));
        _sync.Schedule();
    }

    public void CompactUpTo(EntryId last)
    {
        _discard = last;
        _sync.Schedule();
    }

    private void RunSync()
    {
        _member.Disk.Access(Sync);
        if (_pending.Count > 0)
            _sync.Schedule();
    }

    /// <summary>
    /// Writes and syncs a random prefix of the pending writes. This mimics production, where the log thread may start a sync while the
    /// event loop is still appending.
    /// </summary>
    private void Sync()
    {
        if (_failure is not null)
            return;
        var batch = new List<(LogWrite Write, Action<LogWrite, Exception?> Completed, long Step)>();
        for (var writes = _pending.Count == 0 ? 0 : _member.Random.Between(1, _pending.Count); writes > 0; writes--)
            batch.Add(_pending.Dequeue());
        try
        {
            if (batch.Count > 0)
                _log.Append([.. batch.Select(pending => pending.Write)]);
        }
        catch (IOException error)
        {
            _failure = new LogFailedException(error);
            batch.AddRange(_pending);
            _pending.Clear();
        }
        catch (InvalidOperationException error)
        {
            throw new SafetyViolationException(
                SafetyRule.InternalInvariant, $"the log of member {_member.Id} fails: {error.Message}", _member.Id, error);
        }

        foreach (var (write, completed, step) in batch)
        {
            if (_failure is null)
            {
                var before = Durable.HardState;
                Durable.Write(write);
                SafetyChecker.CheckHardState(_member.Id, before, Durable.HardState);
                _trace.Written(_member.Id, step);
            }

            completed(write, _failure);
        }

        if (_failure is not null)
            return;
        if (_discard != _discarded)
        {
            _log.CompactUpTo(_discard);
            Durable.CompactUpTo(_discard);
            _discarded = _discard;
        }

        if (_log.NeedsNextSegment)
            PrepareNextSegment();
    }

    /// <summary>Prepares the next segment. I/O errors are ignored, because preallocation is only an optimization.</summary>
    private void PrepareNextSegment()
    {
        try
        {
            _log.PrepareNextSegment();
        }
        catch (IOException)
        {
        }
    }
}
