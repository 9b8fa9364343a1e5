// SPDX-License-Identifier: Apache-2.0

using Raft.Node.Inputs;
using Raft.Serving;

namespace Raft.Node.Applying;

/// <summary>
/// Removes compacted revisions from the store (etcd's <c>Compact</c>). Each iteration of the event loop removes a limited number, so that
/// writes are not blocked.
/// </summary>
internal sealed class HistoryCompaction(NodeOptions options, ConcurrentStore store, Inbox inbox, ApplyQueue queue, StoreHalt halt)
{
    /// <summary>
    /// The time after which a step ends, in milliseconds. Limits on its size do not bound its duration, because old revisions are rarely
    /// cached. A write is delayed by one step in every iteration that is needed to replicate and apply it.
    /// </summary>
    private const int StepMs = 10;

    private readonly List<(long Revision, PendingCall<bool> Call)> _waiters = [];
    private volatile bool _isRunning;
    private bool _isStepPending;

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
        else if (store.HasCompactionWork)
        {
            queue.Write(RemoveBatch, CompleteStep);
        }
        else
        {
            CompleteStep(isWritten: false);
        }
    }

    private void CompleteStep(bool isWritten)
    {
        _isStepPending = false;
        _isRunning = isWritten && store.HasCompactionWork;
        if (_isRunning)
            inbox.Post(static () => { }); // continue in the next iteration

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
        // Start the timer after the first change, so that a slow seek does not reduce every step to one change.
        long? deadline = null;
        var transaction = store.Begin();
        transaction.CompactStep(options.CompactionBatchSize, () => Now >= (deadline ??= Now + StepMs));
        store.Commit(transaction);
    }

    private long Now => options.UnixTimeMs?.Invoke() ?? 0;
}
