// SPDX-License-Identifier: Apache-2.0

using Raft.Storage;
using Raft.Storage.Ordered;

namespace Raft.Server.Upkeep.Corruption;

/// <summary>
/// Notices that a file has been removed while the member runs. The member could not start again, so it counts as damaged. Its store may be
/// all that remains of the data, so that is flushed from then on. Thread-safe.
/// </summary>
internal sealed class LostFileCheck(DataDirectoryFiles files, RocksStore store)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private volatile string? _loss;
    private Task _flush = Task.CompletedTask;

    public async Task RunAsync(CancellationToken stop)
    {
        if ((_loss ??= files.FindLoss()) is not { } loss)
        {
            return;
        }

        // A user who sees the report may rely on the flush. But a store that cannot be flushed must be reported too.
        await Flush().WaitAsync(2 * Interval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        store.Damage.Record(loss);
        files.KeepLogWritable();
    }

    private Task Flush()
    {
        lock (_lock)
        {
            return _flush = _flush.IsCompleted ? store.FlushAsync() : _flush;
        }
    }
}
