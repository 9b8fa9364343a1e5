// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Migration;
using Raft.Server.Upkeep.Space;
using Raft.Serving;
using Raft.Storage.Ordered;

namespace Raft.Server.Upkeep.Migration;

/// <summary>
/// Converts the store to format 5 while the member serves requests. It reclaims the old copies of each part before it converts the next,
/// so the data never exists twice.
/// </summary>
internal sealed class StoreConversion(
    ConcurrentStore store, RocksStore files, StoreRewrites rewrites, Func<Task<ConversionStep?>> stepAsync, long quotaBytes,
    TimeProvider time, ILogger logger)
{
    /// <summary>The disk space that one merge of files can need, however large the store is.</summary>
    private const long MergeBytesMax = 1L << 30;

    private static readonly TimeSpan SpaceRetryDelay = TimeSpan.FromSeconds(30);

    private readonly long _partBytes = Math.Min(64L << 20, quotaBytes / 32);
    private (long Keys, long Bytes) _total;

    private bool IsConverting
    {
        get
        {
            using var view = store.OpenView();
            return view.IsConverting;
        }
    }

    public async Task RunAsync(CancellationToken stop)
    {
        if (!IsConverting)
            return;

        while (IsConverting)
            await (HasSpace() ? ConvertPartAsync(stop) : Task.Delay(SpaceRetryDelay, time, stop));
        logger.ConvertedStore();
    }

    private bool HasSpace()
    {
        var size = files.SizeBytes.Total;
        var growth = Math.Min(size, 2 * _partBytes); // a read can retain the previous part
        var (quota, disk) = (size + growth - quotaBytes, Math.Min(size, MergeBytesMax) + growth - files.Volume.FreeBytes);
        if (quota > 0)
            logger.ConversionNeedsSpace(quota, "within the quota");
        if (disk > 0)
            logger.ConversionNeedsSpace(disk, "on the volume");
        return quota <= 0 && disk <= 0;
    }

    private async Task ConvertPartAsync(CancellationToken stop)
    {
        var moves = new List<ConversionStep>();
        var end = _total.Bytes + _partBytes;
        while (_total.Bytes < end && await stepAsync().WaitAsync(stop) is { } step)
        {
            _total = (_total.Keys + step.Keys, _total.Bytes + step.MovedBytes);
            if (step.MovedBytes > 0)
                moves.Add(step);
        }

        logger.ConvertingStore(_total.Keys, _total.Bytes);
        if (moves.Count > 0)
            await rewrites.DefragmentAsync(moves[0].First, moves[^1].End, stop).WaitAsync(stop);
    }
}
