// SPDX-License-Identifier: Apache-2.0

using Raft.Node;
using Raft.Protocol;
using Raft.Server.Auditing;

namespace Raft.Server.Lifecycle;

/// <summary>Completes a <see cref="PendingJump"/>. The leader proposes it, and the other members wait for it.</summary>
internal sealed class RestoreJump(Node.Node node, OwnActions actions, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    public bool IsPending => PendingJump.IsPending(node.Store);

    public async Task CompleteAsync(CancellationToken stop)
    {
        while (IsPending)
        {
            if (node.Status.IsLeader)
                await TryProposeAsync().WaitAsync(stop);
            await Task.Delay(PollInterval, time, stop);
        }
    }

    private async Task TryProposeAsync()
    {
        try
        {
            // An earlier leader may have committed the jump.
            await node.ReadBarrierAsync();
            if (IsPending)
                await actions.RaiseRevisionAsync(RevisionJump.After(node.Store.Revision, time.GetUtcNow()));
        }
        catch (RequestRejectedException)
        {
            // The next leader tries again.
        }
    }
}
