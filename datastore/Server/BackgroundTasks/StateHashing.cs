// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node;
using Raft.Protocol.V1;
using Raft.Storage.Ordered;

namespace Raft.Server.BackgroundTasks;

/// <summary>
/// Computes hashes of this member's data, both for its own corruption checks and on request from peers. Hashes are computed one at a time
/// on a separate thread, from a view of the store, so hashing does not block writes.
/// </summary>
internal sealed class StateHashing(Node.Node node, StoreDamage damage) : IDisposable
{
    private const int BytesBetweenPauses = 1 << 20;

    private readonly SemaphoreSlim _running = new(1, 1);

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

        // Without a leader, there are few requests to protect, and the cluster may be waiting for the member that asks.
        var isThrottled = node.Status.Consensus.Leader != MemberId.None;
        return new StateHashResponse
        {
            Revision = range.Revision,
            CompactRevision = range.CompactedRevision,
            Linearizable = isCurrent,
            Hash = common.IsEmpty ? 0 : await HashAsync(view, common, isThrottled, cancellation),
        };
    }

    /// <summary>Computes the hash of a range.</summary>
    /// <param name="view">A view that contains the range. It must stay open until the method completes.</param>
    /// <param name="range">The range, which must not be empty.</param>
    /// <param name="isThrottled">
    /// Whether to sleep for half of the elapsed time, which leaves CPU time and disk bandwidth for client requests.
    /// </param>
    public async Task<uint> HashAsync(StoreView view, HashRange range, bool isThrottled, CancellationToken cancellation)
    {
        await _running.WaitAsync(cancellation);
        try
        {
            return await Task.Factory.StartNew(
                () => Hash(view, range, isThrottled, cancellation), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        finally
        {
            _running.Release();
        }
    }

    public void Dispose() => _running.Dispose();

    private static uint Hash(StoreView view, HashRange range, bool isThrottled, CancellationToken cancellation)
    {
        var (bytes, since) = (0L, Stopwatch.GetTimestamp());
        return view.HashBetween(range.CompactedRevision, range.Revision, read =>
        {
            bytes += read;
            if (bytes < BytesBetweenPauses)
            {
                return;
            }

            cancellation.ThrowIfCancellationRequested();
            if (isThrottled)
            {
                cancellation.WaitHandle.WaitOne(Stopwatch.GetElapsedTime(since));
            }

            (bytes, since) = (0, Stopwatch.GetTimestamp());
        }).HashKv;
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
