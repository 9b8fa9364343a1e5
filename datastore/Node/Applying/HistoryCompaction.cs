// SPDX-License-Identifier: Apache-2.0

using Raft.Node.Inputs;
using Raft.Serving;

namespace Raft.Node.Applying;

/// <summary>
/// Removes compacted revisions from the store (etcd's <c>Compact</c>). Each iteration of the event loop removes a limited number, so that
/// writes are not blocked.
/// </summary>
internal sealed class HistoryCompaction(NodeOptions options, ConcurrentStore store, Inbox inbox)
{
    private readonly List<PendingCall<bool>> _waiters = [];

    /// <summary>Completes when this member has removed all compacted revisions.</summary>
    public Task WaitAsync() => inbox.CallAsync<bool>(_waiters.Add);

    /// <summary>Removes the next batch of compacted revisions. Do not call this while an expensive command is running.</summary>
    public void RunStep()
    {
        if (store.HasCompactionWork)
        {
            var transaction = store.Begin();
            transaction.CompactStep(options.CompactionBatchSize);
            store.Commit(transaction);
        }

        if (store.HasCompactionWork)
        {
            inbox.Post(static () => { }); // continue in the next iteration
            return;
        }

        _waiters.ForEach(static waiter => waiter.Complete(true));
        _waiters.Clear();
    }
}
