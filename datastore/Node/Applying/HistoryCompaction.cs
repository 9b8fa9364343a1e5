// SPDX-License-Identifier: Apache-2.0

using Raft.Node.Inputs;
using Raft.Serving;

namespace Raft.Node.Applying;

/// <summary>
/// Removes compacted revisions from the store (etcd's <c>Compact</c>). It works in short steps with pauses between them, so that writes are
/// not blocked. To keep up with any rate of writes, each of them also adds to a debt, which is paid without a pause.
/// </summary>
internal sealed class HistoryCompaction(
    NodeOptions options, NodePorts ports, ConcurrentStore store, Inbox inbox, ApplyQueue queue, StoreHalt halt)
{
    /// <summary>
    /// The time after which a step without debt ends, in milliseconds. Limits on its size do not bound its duration, because old revisions
    /// are rarely cached. A write can be delayed by one step in every iteration that is needed to replicate and apply it.
    /// </summary>
    private const int StepMs = 2;

    /// <summary>The time after which any step ends, so that heartbeats continue. It is twice the time for applying entries.</summary>
    private const int StepMsMax = 2 * ApplyQueue.IterationMs;

    /// <summary>The changes to remove for each new one: itself, the later deletion of its key, and one of the backlog.</summary>
    private const int DebtPerChange = 3;

    private readonly List<(long Revision, PendingCall<bool> Call)> _waiters = [];
    private volatile bool _isRunning;
    private bool _isStepPending;
    private bool _isPausing;
    private long _countedChanges;
    private long _debt;
    private long _stepMs;

    /// <summary>Whether compacted revisions remain to be removed. Safe to read from any thread.</summary>
    public bool IsRunning => _isRunning;

    /// <inheritdoc cref="Node.WaitForCompactionAsync"/>
    public Task WaitAsync()
    {
        using var view = store.OpenView();
        var revision = view.CompactedRevision;
        return inbox.CallAsync<bool>(call => _waiters.Add((revision, call)));
    }

    /// <summary>Removes the next batch of compacted revisions. Behind background work, the step is next, so it cannot starve.</summary>
    public void RunStep()
    {
        if (_isStepPending)
            return;

        _isStepPending = true;
        if (queue.IsBusy)
        {
            queue.PostponeUntilCompleted(() =>
            {
                _isStepPending = false;
                RunStep();
            });
        }
        else if (!store.HasCompactionWork)
        {
            (_countedChanges, _debt) = (store.Changes, 0);
            CompleteStep(isWritten: false);
        }
        else if (!_isPausing || Debt >= options.CompactionBatchSize)
        {
            queue.Write(RemoveBatch, CompleteStep);
        }
        else
        {
            _isStepPending = false;
        }
    }

    private void CompleteStep(bool isWritten)
    {
        _isStepPending = false;
        _isRunning = isWritten && store.HasCompactionWork;
        if (_isRunning && !_isPausing)
        {
            _isPausing = true;
            ports.PauseCompaction(TimeSpan.FromMilliseconds(_stepMs), () => inbox.Post(() => _isPausing = false));
        }

        for (var i = _waiters.Count - 1; i >= 0; i--)
        {
            var (revision, call) = _waiters[i];
            var isRemoved = revision <= store.CompactionProgress;
            if (!isRemoved && !halt.IsHalted)
                continue;
            _waiters.RemoveAt(i);
            if (isRemoved)
                call.Complete(true);
            else
                call.Reject(NodeError.Damaged);
        }
    }

    private void RemoveBatch()
    {
        var (started, debt, removed) = (Now, Debt, 0L);

        // Start the timer after the first change, so that a slow seek does not reduce every step to one change.
        long? first = null;
        var transaction = store.Begin();
        transaction.CompactStep(int.MaxValue, ShouldStop);
        store.Commit(transaction);
        _stepMs = Math.Max(0, Now - started);

        // A large delete must not cause a long series of long steps. The puts of its keys have paid for it.
        (_countedChanges, _debt) = (store.Changes, Math.Clamp(debt - removed, 0, options.CompactionBatchSize));

        bool ShouldStop() => ++removed >= Math.Max(debt, options.CompactionBatchSize)
            || Now - (first ??= Now) >= (removed < debt ? StepMsMax : StepMs);
    }

    /// <summary>The number of changes that the next step must remove.</summary>
    private long Debt => _debt + (DebtPerChange * (store.Changes - _countedChanges));

    private long Now => options.UnixTimeMs?.Invoke() ?? 0;
}
