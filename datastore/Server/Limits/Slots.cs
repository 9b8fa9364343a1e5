// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Grpc.Core;

namespace Raft.Server.Limits;

/// <summary>
/// Lets a few long calls run at a time, such as snapshots. A further call takes the slot of a silent client, or is refused. Thread-safe.
/// </summary>
internal sealed class Slots(Limit limit, SilentConnections silent, Status refusal)
{
    private readonly FairLimiter _limiter = new(limit);
    private readonly ConcurrentDictionary<Slot, ConnectionAccount?> _holders = [];

    /// <exception cref="RpcException">All slots belong to clients that respond.</exception>
    public async ValueTask<IDisposable> TakeAsync(Caller caller)
    {
        var permit = _limiter.TryAcquire(caller);
        if (permit is null && silent.TryCloseOldest(limit, _holders.Values.Contains))
        {
            await silent.WaitForReleaseAsync();
            permit = _limiter.TryAcquire(caller);
        }

        var slot = new Slot(this, permit ?? throw limit.Refuse(caller, refusal));
        _holders[slot] = caller.Account;
        return slot;
    }

    private sealed class Slot(Slots slots, Permit permit) : IDisposable
    {
        public void Dispose()
        {
            slots._holders.TryRemove(this, out _);
            permit.Dispose();
        }
    }
}
