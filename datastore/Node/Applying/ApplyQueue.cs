// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Inputs;

namespace Raft.Node.Applying;

/// <summary>
/// Determines when committed entries are applied. Usually the event loop applies them as soon as the consensus core returns them. There are
/// three exceptions. An expensive command runs in the background, so that heartbeats and log replication continue; later entries wait until
/// it completes. For the same reason, a slow batch continues in the next iteration. An idle follower writes new entries to its log before
/// it applies committed ones; see <see cref="Add"/>.
/// </summary>
/// <param name="ports">Runs the expensive commands.</param>
/// <param name="onApplied">Called after each batch.</param>
/// <param name="onMembersTracked">Called after a membership change that a halted store could not record.</param>
internal sealed class ApplyQueue(
    NodeOptions options, NodePorts ports, Inbox inbox, Applier applier, StoreHalt halt, Action<AppliedBatch> onApplied,
    Action onMembersTracked)
{
    private const int SlowApplyMs = 100;

    /// <summary>
    /// Maximum time that an iteration spends applying entries, in milliseconds. Thousands of cheap commands can add up to an election
    /// timeout.
    /// </summary>
    private const int IterationMs = 50;

    private readonly List<LogEntry> _pending = [];
    private readonly List<Action> _afterExpensive = [];
    private ulong _awaitedWrite;
    private ulong _durableWrite;
    private bool _hasAppliedPending;
    private long? _deadline;
    private Func<bool>? _isPastDeadline;
    private volatile int _lastBatchSize;

    /// <summary>
    /// Whether an expensive command blocks the queue. Until the command completes, the store may be ahead of the applied record.
    /// </summary>
    public bool HasExpensiveCommand { get; private set; }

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
        if (_pending.Count == 0 && !HasExpensiveCommand && afterWrite == 0)
        {
            if (IsPastDeadline())
                _pending.AddRange(committed);
            else
                Apply(committed);
            ScheduleRemainingEntries();
            return;
        }

        // If entries are already waiting for a log write, do not switch to a later write. Otherwise, the queue would never advance under
        // constant load.
        if (afterWrite == 0 || _pending.Count == 0)
            _awaitedWrite = afterWrite;
        _pending.AddRange(committed);
    }

    /// <summary>
    /// Applies one batch of pending entries. To keep iterations short, at most one such batch is applied per iteration, with the same size
    /// limits as the consensus core's output.
    /// </summary>
    /// <returns>Whether entries were applied. The consensus core may then have new output.</returns>
    public bool ApplyPending()
    {
        if (_hasAppliedPending || _pending.Count == 0 || HasExpensiveCommand || _durableWrite < _awaitedWrite)
            return false;

        _hasAppliedPending = true;
        Apply(TakeBatch());
        ScheduleRemainingEntries();
        return true;
    }

    /// <summary>Applies all pending entries up to the next expensive command. Called before a snapshot replaces the state.</summary>
    public void ApplyAllPending()
    {
        while (_pending.Count > 0 && !HasExpensiveCommand)
        {
            _deadline = null;
            Apply(TakeBatch());
        }
    }

    /// <summary>Schedules an action to run in the event loop after the current expensive command completes.</summary>
    public void PostponeUntilCompleted(Action action) => _afterExpensive.Add(action);

    private bool IsPastDeadline() => _deadline is { } deadline && Now >= deadline;

    private void ScheduleRemainingEntries()
    {
        if (_pending.Count == 0 || HasExpensiveCommand)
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
        return batch;
    }

    private void Apply(IReadOnlyList<LogEntry> entries)
    {
        var started = Now;
        _deadline ??= started + IterationMs;
        if (TryApply(entries, out var expensive) is not { } batch)
        {
            // The entries remain in the log. The member must still know its peers, to vote and to find out when it can leave.
            if (applier.TrackMembers(entries))
                onMembersTracked();
            return;
        }

        HasExpensiveCommand = expensive is not null;
        var taken = batch.Entries.Count + (HasExpensiveCommand ? 1 : 0);
        if (taken < entries.Count)
            _pending.InsertRange(0, entries.Skip(taken));

        if (batch.Entries.Count > 0)
            Report(batch, started);
        if (expensive is not null)
            RunInBackground(expensive);
    }

    /// <summary>Returns null if the store is halted.</summary>
    private AppliedBatch? TryApply(IReadOnlyList<LogEntry> entries, out ExpensiveCommand? expensive)
    {
        expensive = null;
        try
        {
            return halt.IsHalted ? null : applier.Apply(entries, _isPastDeadline ??= IsPastDeadline, out expensive);
        }
        catch (IOException error)
        {
            halt.Handle(error);
            return null;
        }
    }

    private void RunInBackground(ExpensiveCommand expensive)
    {
        var started = Now;
        ports.RunInBackground(() =>
        {
            try
            {
                var (result, leaseChanges) = applier.Run(expensive);
                inbox.Post(() =>
                {
                    var batch = applier.Complete(expensive, result, leaseChanges);
                    HasExpensiveCommand = false;
                    Report(batch, started);
                    RunPostponed();
                });
            }
            catch (Exception error)
            {
                inbox.Post(() =>
                {
                    halt.Handle(error);
                    HasExpensiveCommand = false;
                    RunPostponed();
                });
            }
        });
    }

    private void RunPostponed()
    {
        _afterExpensive.ForEach(static action => action());
        _afterExpensive.Clear();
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
