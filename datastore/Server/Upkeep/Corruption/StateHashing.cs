// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Limits;
using Raft.Server.Limits.Pacing;
using Raft.Storage.Ordered;

namespace Raft.Server.Upkeep.Corruption;

/// <summary>
/// Computes hashes of this member's data for corruption checks, one at a time, and for clients. Each is computed on a separate thread, from
/// a view of the store, so hashing does not block writes.
/// </summary>
internal sealed class StateHashing(Node.Node node, StoreDamage damage, StorePace pace, LimitTable limits)
{
    private readonly FairLimiter _checks = new(limits.CorruptionHashes), _requests = new(limits.ClientHashes);

    /// <summary>Returns the revision range that can be hashed using the given view.</summary>
    public static HashRange GetRange(StoreView view) => new(view.Revision, view.CompactedRevision);

    /// <summary>Responds to a peer with the hash for the range that both members can read.</summary>
    public async Task<StateHashResponse> HandleAsync(StateHashRequest request, CancellationToken cancellation)
    {
        var isCurrent = request.Linearizable && await CatchUpAsync(cancellation);
        if (damage.IsFound)
        {
            throw new RequestRejectedException(NodeError.Damaged, isDefiniteError: true);
        }

        using var view = node.Store.OpenView();
        var range = GetRange(view);
        var common = range.Intersect(new HashRange(request.Revision, request.CompactRevision));
        return new StateHashResponse
        {
            Revision = range.Revision,
            CompactRevision = range.CompactedRevision,
            Linearizable = isCurrent,
            Hash = common.IsEmpty ? 0 : await HashAsync(view, common, isThrottled: true, cancellation),
        };
    }

    /// <summary>Computes the hash of a range.</summary>
    /// <param name="view">A view that contains the range. It must stay open until the method completes.</param>
    /// <param name="range">The range, which must not be empty.</param>
    /// <param name="isThrottled">Whether the hash yields to clients.</param>
    public Task<uint> HashAsync(StoreView view, HashRange range, bool isThrottled, CancellationToken cancellation) => RunAsync(
        _checks, caller: null, isThrottled ? StorePace.YieldTime : TimeSpan.Zero,
        read => view.HashBetween(range.CompactedRevision, range.Revision, read).HashKv, cancellation);

    /// <summary>Computes a hash for a client.</summary>
    public Task<StoreResult<HashKVResponse>> HashKvAsync(
        long revision, Caller caller, TimeSpan? timeout, CancellationToken cancellation) => RunAsync(
        _requests, caller, StorePace.GetYieldTime(timeout),
        read =>
        {
            using var view = node.Store.OpenView();
            return view.HashKv(revision, read);
        },
        cancellation);

    private async Task<T> RunAsync<T>(
        FairLimiter limiter, Caller? caller, TimeSpan yieldTime, Func<Action<int>, T> hash, CancellationToken cancellation)
    {
        var job = pace.Begin(yieldTime, cancellation);
        using var permit = await limiter.AcquireAsync(caller, amount: 1, cancellation);
        return await job.RunAsync(() => hash(_ => job.Yield()));
    }

    /// <summary>
    /// Waits until this member has applied all currently committed entries. Returns false if the read barrier fails, for example because
    /// this member is a learner or there is no leader.
    /// </summary>
    private async Task<bool> CatchUpAsync(CancellationToken cancellation)
    {
        try
        {
            await node.ReadBarrierAsync().WaitAsync(cancellation);
            return true;
        }
        catch (RequestRejectedException)
        {
            return false;
        }
    }
}
