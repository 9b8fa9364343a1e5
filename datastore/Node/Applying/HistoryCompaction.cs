// SPDX-License-Identifier: Apache-2.0

using Raft.Node.Inputs;
using Raft.Serving;

namespace Raft.Node.Applying;

/// <summary>
/// Removes compacted revisions from the store (etcd's <c>Compact</c>). Another thread marks their garbage. The event loop then sweeps it in
/// short steps with pauses between them, so that writes are not blocked. To keep up with any rate of writes, each of them also adds to a
/// debt, which is paid without a pause.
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

    /// <summary>The records to remove for each new change: two each for itself, the later deletion of its key, and the backlog.</summary>
    private const int DebtPerChange = 6;

    private readonly List<(long Revision, PendingCall<bool> Call)> _waiters = [];
    private volatile bool _isRunning;
    private bool _isStepPending;
    private bool _isPausing;
    private long _countedChanges;
    private long _debt;
    private long _stepMs;
    private long _sweptBytes;

    /// <summary>Whether compacted revisions remain to be removed. Safe to read from any thread.</summary>
    public bool IsRunning => _isRunning;

    /// <inheritdoc cref="Node.WaitForCompactionAsync"/>
    public Task WaitAsync()
    {
        using var view = store.OpenView();
        var revision = view.CompactedRevision;
        return inbox.CallAsync<bool>(call => _waiters.Add((revision, call)));
    }

    /// <summary>Marks garbage, or sweeps some of it. Behind background work, the step is next, so it cannot starve.</summary>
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
        else if (store.NeedsMarking && !halt.IsHalted)
        {
            Mark();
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

    private void Mark()
    {
        _isRunning = true;
        var (mark, earlierChanges) = (store.BeginMarking(), store.Changes);
        ports.RunScan(pause =>
        {
            Exception? failure = null;
            try
            {
                var marked = 0L;
                mark(() =>
                {
                    if (++marked > DebtPerChange * (store.Changes - earlierChanges))
                        pause();
                });
            }
            catch (Exception error) when (error is not OperationCanceledException)
            {
                failure = error;
            }

            inbox.Post(() =>
            {
                _isStepPending = false;
                if (failure is not null)
                    halt.Handle(failure);
            });
        });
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

        if (isWritten && _sweptBytes >= ReclaimBytes && (store.NeedsMarking || !store.HasCompactionWork))
        {
            inbox.PostWhenCompleted(ports.State.ReclaimAsync(_sweptBytes), error =>
            {
                if (error is not null)
                    halt.Handle(error);
            });
            _sweptBytes = 0;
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
        var (started, debt) = (Now, Debt);

        // Start the timer after the first record, so that a slow seek does not reduce every step to one record.
        long? first = null;
        var step = store.CompactStep(ShouldStop);
        (_stepMs, _sweptBytes) = (Math.Max(0, Now - started), _sweptBytes + step.Bytes);

        // A large delete must not cause a long series of long steps. The puts of its keys have paid for it.
        (_countedChanges, _debt) = (store.Changes, Math.Clamp(debt - step.Records, 0, options.CompactionBatchSize));

        bool ShouldStop(long removed) => removed >= Math.Max(debt, options.CompactionBatchSize)
            || Now - (first ??= Now) >= (removed < debt ? StepMsMax : StepMs);
    }

    /// <summary>
    /// The size of the swept records that is worth a flush and a merge. Under a steady load, flushes come by themselves, and each further
    /// one adds to the merges.
    /// </summary>
    private long ReclaimBytes => Math.Clamp(store.Live.Bytes.GetValueOrDefault() / 2, 8 << 20, 128 << 20);

    /// <summary>The number of records that the next step must remove.</summary>
    private long Debt => _debt + (DebtPerChange * (store.Changes - _countedChanges));

    private long Now => options.UnixTimeMs?.Invoke() ?? 0;
}
