// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Migration;
using Raft.Node.Applying;
using Raft.Node.Inputs;
using Raft.Serving;

namespace Raft.Node.Migration;

/// <summary>Runs the steps that convert the store to its latest format. They need the event loop, which is the only writer.</summary>
internal sealed class ConversionSteps(NodeOptions options, ConcurrentStore store, Inbox inbox, ApplyQueue queue)
{
    public Task<ConversionStep?> RunAsync() => inbox.CallAsync<ConversionStep?>(Run);

    private void Run(PendingCall<ConversionStep?> call)
    {
        ConversionStep? step = null;
        queue.Write(
            () =>
            {
                var transaction = store.Begin();
                step = transaction.ConvertStep(options.CompactionBatchSize);
                store.Commit(transaction);
            },
            isWritten =>
            {
                if (isWritten)
                    call.Complete(step);
                else
                    call.Reject(NodeError.Damaged);
            });
    }
}
