// SPDX-License-Identifier: Apache-2.0

using Raft.Backup.Bolt;
using Raft.Protocol.Etcd;
using Raft.Server.Limits;
using Raft.Server.Limits.Pacing;
using Raft.Serving;

namespace Raft.Server.Api.Administration;

/// <summary>Streams snapshots in etcd's format. Each export needs memory for sorting, so only a few run at a time.</summary>
internal sealed class SnapshotExports(LimitTable limits, SilentConnections silent, TimeProvider time)
{
    /// <summary>How long a client may stop reading. A stalled call holds a slot and prevents obsolete data from being deleted.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(5);

    private readonly Slots _slots = new(limits.SnapshotExports, silent, LimitErrors.TooManyCalls);

    /// <param name="cancellationToken">Ends the export between two chunks, so that its client can get a status.</param>
    /// <param name="interruption">Ends it even within a chunk, which resets the stream.</param>
    public async Task SendAsync(
        Caller caller, ConcurrentStore store, Func<StoreJob> beginJob, Func<SnapshotResponse, CancellationToken, Task> sendAsync,
        CancellationToken cancellationToken, CancellationToken interruption)
    {
        using var stalled = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        using var interrupted = CancellationTokenSource.CreateLinkedTokenSource(interruption, stalled.Token);
        using var slot = await _slots.TakeAsync(caller);
        using var view = store.OpenView();
        using var checksum = new SnapshotChecksum();

        // The checksum can take as long as reading, so they have a job each. Reading is only one batch ahead of sending, so a slow
        // client occupies no thread.
        var (reading, hashing) = (beginJob(), beginJob());
        using var batches = EtcdSnapshotExport.ReadBatches(view, reading.Yield).GetEnumerator();
        for (var hasBatch = await reading.RunAsync(batches.MoveNext); hasBatch;)
        {
            var batch = batches.Current;
            var next = reading.RunAsync(batches.MoveNext);
            await Task.WhenAll(hashing.RunAsync(() => batch.ForEach(checksum.Add)), SendBatchAsync(batch, view.Revision), next);
            hasBatch = await next;
        }

        await SendBatchAsync([checksum.Complete()], view.Revision);

        async Task SendBatchAsync(List<SnapshotResponse> batch, long revision)
        {
            foreach (var chunk in batch)
            {
                cancellationToken.ThrowIfCancellationRequested();
                chunk.Header = new ResponseHeader { Revision = revision };
                stalled.CancelAfter(StallTimeout);
                await sendAsync(chunk, interrupted.Token);
                stalled.CancelAfter(Timeout.InfiniteTimeSpan);
            }
        }
    }
}
