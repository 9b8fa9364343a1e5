// SPDX-License-Identifier: Apache-2.0

using Raft.Node;
using Raft.Protocol;
using Raft.Server.Logs.Audit;

namespace Raft.Server.Lifecycle.Starting;

/// <summary>
/// Completes <c>snapshot restore</c> with the identity of the history, and with a <see cref="PendingJump"/>. Only log entries can give
/// all members the same values, so the leader proposes them, and the other members wait.
/// </summary>
internal sealed class RestoreCompletion(Node.Node node, OwnActions actions, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    public bool IsPending => node.History.AwaitsId || PendingJump.IsPending(node.Store);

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
            // An earlier leader may have committed them.
            await node.ReadBarrierAsync();
            if (node.History.AwaitsId)
                await node.ProposeAsync(new() { BeginHistory = new() { Id = InitialIdentity.CreateId() } });
            if (PendingJump.IsPending(node.Store))
                await actions.RaiseRevisionAsync(FindJump());
        }
        catch (RequestRejectedException)
        {
            // The next leader tries again.
        }
    }

    private long FindJump()
    {
        using var view = node.Store.OpenView();
        return RevisionJump.After(view.Revision, view.GetPosition().ClockUnixMs, time.GetUtcNow());
    }
}
