// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Writing;
using Raft.Node.Inputs;
using Raft.Serving;

namespace Raft.Node.Applying;

/// <summary>Runs the steps that convert the store to its latest format. They need the event loop, which is the only writer.</summary>
internal sealed class ConversionSteps(NodeOptions options, ConcurrentStore store, Inbox inbox, ApplyQueue queue, StoreHalt halt)
{
    public Task<ConversionStep?> RunAsync() => inbox.CallAsync<ConversionStep?>(Run);

    private void Run(PendingCall<ConversionStep?> call)
    {
        if (queue.HasExpensiveCommand)
        {
            queue.PostponeUntilCompleted(() => inbox.Post(() => Run(call)));
            return;
        }

        var hasRun = halt.TryRun(() =>
        {
            var transaction = store.Begin();
            var step = transaction.ConvertStep(options.CompactionBatchSize);
            store.Commit(transaction);
            call.Complete(step);
        });
        if (!hasRun)
            call.Reject(NodeError.Damaged);
    }
}
