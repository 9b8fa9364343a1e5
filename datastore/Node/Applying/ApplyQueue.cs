// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Leases;
using Raft.Node.Inputs;

namespace Raft.Node.Applying;

/// <summary>
/// Determines when committed entries are applied. Usually the event loop applies them as soon as the consensus core returns them. There are
/// three exceptions. An expensive command, or a write that the store may stall, runs in the background, so that heartbeats and log
/// replication continue; later entries wait until it completes. For the same reason, a slow batch continues in the next iteration. An idle
/// follower writes new entries to its log before it applies committed ones; see <see cref="Add"/>.
/// </summary>
/// <param name="ports">Runs the background work.</param>
/// <param name="onApplied">Called after each batch.</param>
/// <param name="onMembersTracked">Called after a membership change that a halted store could not record.</param>
internal sealed class ApplyQueue(
    NodeOptions options, NodePorts ports, Inbox inbox, Applier applier, LargeWrites largeWrites, StoreHalt halt,
    Action<AppliedBatch> onApplied, Action onMembersTracked)
{
    private const int SlowApplyMs = 100;

    /// <summary>
    /// Maximum time that an iteration spends applying entries, in milliseconds. Thousands of cheap commands can add up to an election
    /// timeout.
    /// </summary>
    public const int IterationMs = 50;

    private readonly List<LogEntry> _pending = [];
    private readonly List<Action> _postponed = [];
    private long _pendingBytes;
    private ulong _awaitedWrite;
    private ulong _durableWrite;
    private bool _hasAppliedPending;
    private long? _deadline;
    private Func<bool>? _isPastDeadline;
    private volatile int _lastBatchSize;

    /// <summary>Whether an expensive command, or other slow work, is running in the background.</summary>
    public bool HasExpensiveCommand { get; private set; }

    /// <summary>Whether a write is running in the background, because the store may stall it.</summary>
    public bool IsStalled { get; private set; }

    /// <summary>Whether background work blocks the queue. Until it completes, the store may be ahead of the applied record.</summary>
    public bool IsBusy => HasExpensiveCommand || IsStalled;

    /// <inheritdoc cref="ConsensusModule.IsBacklogged"/>
    public bool IsBacklogged => _pendingBytes > options.Consensus.AppendBytesInFlightMax;

    /// <summary>
    /// Size of the most recent batch, or 0 if nothing has been applied since the last tick. Safe to read from any thread.
    /// </summary>
    public int LastBatchSize => _lastBatchSize;

    /// <summary>The number of batches that took more than 100 ms to apply.</summary>
    public long SlowBatches { get; private set; }

    public void Tick() => _lastBatchSize = 0;

    public void BeginIteration() => (_hasAppliedPending, _deadline) = (false, null);

    /// <summary>Reports that the log writes up to a sequence number are durable.</summary>
    public void HandleWritten(ulong sequence) => _durableWrite = sequence;

    /// <summary>Applies committed entries now, or adds them to the queue.</summary>
    /// <param name="afterWrite">
    /// The sequence number of a log write to wait for, or 0. An idle follower writes first, because the leader is waiting for the
    /// acknowledgement, whereas no client is waiting for the entries to be applied.
    /// </param>
    public void Add(IReadOnlyList<LogEntry> committed, ulong afterWrite)
    {
        if (_pending.Count == 0 && !IsBusy && afterWrite == 0)
        {
            if (IsPastDeadline())
                Enqueue(_pending.Count, committed);
            else
                Apply(committed);
            ScheduleRemainingEntries();
            return;
        }

        // If entries are already waiting for a log write, do not switch to a later write. Otherwise, the queue would never advance under
        // constant load.
        if (afterWrite == 0 || _pending.Count == 0)
            _awaitedWrite = afterWrite;
        Enqueue(_pending.Count, committed);
    }

    /// <summary>
    /// Applies one batch of pending entries. To keep iterations short, at most one such batch is applied per iteration, with the same size
    /// limits as the consensus core's output.
    /// </summary>
    /// <returns>Whether entries were applied. The consensus core may then have new output.</returns>
    public bool ApplyPending()
    {
        if (_hasAppliedPending || _pending.Count == 0 || IsBusy || _durableWrite < _awaitedWrite)
            return false;

        _hasAppliedPending = true;
        Apply(TakeBatch());
        ScheduleRemainingEntries();
        return true;
    }

    /// <summary>Applies all pending entries until one has to run in the background. Called before a snapshot replaces the state.</summary>
    public void ApplyAllPending()
    {
        while (_pending.Count > 0 && !IsBusy)
        {
            _deadline = null;
            Apply(TakeBatch());
        }
    }

    /// <summary>Schedules an action to run in the event loop after the current background work completes.</summary>
    public void PostponeUntilCompleted(Action action) => _postponed.Add(action);

    /// <summary>Runs other work on the store between two batches.</summary>
    /// <param name="done">Called in the event loop. The argument is false if the store is halted.</param>
    public void Write(Action write, Action<bool> done)
    {
        if (IsBusy)
            PostponeUntilCompleted(() => Write(write, done));
        else if (!halt.IsHalted && ports.State.MayStall)
            RunInBackground(isExpensive: false, write, done);
        else
            done(halt.TryRun(write));
    }

    /// <summary>Runs slow work in the background, during which the store does not change. The queue must not be busy.</summary>
    /// <param name="done">Called in the event loop, before the next entry is applied.</param>
    public void Pause(Action work, Action done) => RunInBackground(isExpensive: true, work, _ => done());

    private bool IsPastDeadline() => _deadline is { } deadline && Now >= deadline;

    private void ScheduleRemainingEntries()
    {
        if (_pending.Count == 0 || IsBusy)
            return;
        _hasAppliedPending = true;
        inbox.Post(static () => { }); // continue in the next iteration
    }

    private LogEntry[] TakeBatch()
    {
        var (count, bytes) = (0, 0L);
        while (count < _pending.Count && count < options.Consensus.CommittedEntriesMax && bytes < options.Consensus.CommittedBytesMax)
            bytes += _pending[count++].Data.Length;

        var batch = _pending[..count].ToArray();
        _pending.RemoveRange(0, count);
        _pendingBytes -= bytes;
        return batch;
    }

    private void Enqueue(int position, IReadOnlyList<LogEntry> entries)
    {
        _pending.InsertRange(position, entries);
        for (var i = 0; i < entries.Count; i++)
            _pendingBytes += entries[i].Data.Length;
    }

    private void Apply(IReadOnlyList<LogEntry> entries)
    {
        var started = Now;
        _deadline ??= started + IterationMs;
        if (TryPrepare(entries) is not { } batch)
        {
            TrackMembers(entries);
            return;
        }

        var taken = batch.Entries.Count + (batch.Expensive is null ? 0 : 1);
        if (taken < entries.Count)
            Enqueue(0, [.. entries.Skip(taken)]);

        if (batch.Entries.Count == 0)
        {
            Run(batch.Expensive!);
            return;
        }

        Write(() => applier.Write(batch), isWritten =>
        {
            if (!isWritten)
            {
                TrackMembers(batch.Entries);
                return;
            }

            Report(applier.Complete(batch), started);
            if (batch.Expensive is { } expensive)
                Run(expensive);
        });
    }

    /// <summary>Returns null if the store is halted.</summary>
    private PreparedBatch? TryPrepare(IReadOnlyList<LogEntry> entries)
    {
        try
        {
            return halt.IsHalted ? null : applier.Prepare(entries, _isPastDeadline ??= IsPastDeadline);
        }
        catch (IOException error)
        {
            halt.Handle(error);
            return null;
        }
    }

    /// <summary>The entries remain in the log. The member must still know its peers, to vote and to find out when it can leave.</summary>
    private void TrackMembers(IReadOnlyList<LogEntry> entries)
    {
        if (applier.TrackMembers(entries))
            onMembersTracked();
    }

    private void Run(ExpensiveCommand expensive)
    {
        var started = Now;
        (CommandResult Result, IReadOnlyList<LeaseChange> LeaseChanges) outcome = (default, []);
        RunInBackground(isExpensive: true, () => outcome = largeWrites.Run(expensive), isWritten =>
        {
            if (isWritten)
                Report(applier.Complete(expensive, outcome.Result, outcome.LeaseChanges), started);
        });
    }

    private void RunInBackground(bool isExpensive, Action write, Action<bool> done)
    {
        (HasExpensiveCommand, IsStalled) = (isExpensive, !isExpensive);
        ports.RunInBackground(() =>
        {
            try
            {
                write();
                inbox.Post(() => Complete(done, error: null));
            }
            catch (Exception error)
            {
                inbox.Post(() => Complete(done, error));
            }
        });
    }

    private void Complete(Action<bool> done, Exception? error)
    {
        if (error is not null)
            halt.Handle(error);
        (HasExpensiveCommand, IsStalled) = (false, false);
        done(error is null);

        // An action that finds the queue busy again postpones itself.
        var postponed = _postponed.ToArray();
        _postponed.Clear();
        foreach (var action in postponed)
            action();
    }

    private void Report(AppliedBatch batch, long started)
    {
        _lastBatchSize = batch.Entries.Count;
        if (Now - started > SlowApplyMs)
            SlowBatches++;
        onApplied(batch);
    }

    private long Now => options.UnixTimeMs?.Invoke() ?? 0;
}
