// SPDX-License-Identifier: Apache-2.0

using Raft.Backup.Bolt;
using Raft.Protocol.Etcd;
using Raft.Server.Admission;
using Raft.Serving;

namespace Raft.Server.Snapshots;

/// <summary>Streams snapshots in etcd's format. Each export needs memory for sorting, so only a few run at a time; the rest wait.</summary>
internal sealed class SnapshotExports(ReadScheduler reads) : IDisposable
{
    private const int ExportsMax = 2;

    /// <summary>Reading alternates with sending, so that a slow client does not occupy a thread.</summary>
    private const int ChunksPerRead = 64;

    private readonly SemaphoreSlim _slots = new(ExportsMax);

    public async Task SendAsync(ConcurrentStore store, Func<SnapshotResponse, Task> sendAsync, CancellationToken cancellationToken)
    {
        await _slots.WaitAsync(cancellationToken);
        try
        {
            using var view = store.OpenView();
            using var batches = EtcdSnapshotExport.ReadChunks(view, cancellationToken).Chunk(ChunksPerRead).GetEnumerator();
            while (await reads.RunExpensiveAsync(batches.MoveNext, cancellationToken))
            {
                foreach (var chunk in batches.Current)
                {
                    chunk.Header = new ResponseHeader { Revision = view.Revision };
                    await sendAsync(chunk);
                }
            }
        }
        finally
        {
            _slots.Release();
        }
    }

    public void Dispose() => _slots.Dispose();
}
