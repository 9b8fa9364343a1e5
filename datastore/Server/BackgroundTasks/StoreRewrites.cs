// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using Raft.Serving;
using Raft.Storage.Ordered;

namespace Raft.Server.BackgroundTasks;

/// <summary>
/// Owns all rewrites of the store, whether an administrator, the quota or a conversion asks for them, and starts one by itself if much of
/// the store is garbage. They run one at a time, and never need more than the free space.
/// </summary>
/// <param name="waitForCompaction">Completes when the compacted revisions have been removed.</param>
[SuppressMessage("Design", "CA1001", Justification = "A rewrite can outlive the member, and holds the semaphore.")]
internal sealed class StoreRewrites(
    RocksStore files, ConcurrentStore store, Func<Task> waitForCompaction, Func<long> getSpareLogBytes, long quotaBytes, TimeProvider time,
    ILogger logger)
{
    private static readonly TimeSpan FileCheckInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryDelayMin = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FullRetryDelayMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromMinutes(16);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly Lock _fitting = new();
    private volatile bool _isRunning;
    private long _room = long.MaxValue / 2;
    private long _filesCheckedAt;
    private TimeSpan _retryDelay;

    /// <summary>The obsolete bytes that the last complete rewrite has removed. Before the first one, anything may be garbage.</summary>
    private (LiveSize? Size, long ObsoleteBytes) _reclaimed;

    /// <summary>The size of the store, and the size that it would have after a defragmentation, in bytes.</summary>
    public (long Total, long InUse) SizeBytes
    {
        get
        {
            var (total, estimate) = files.SizeBytes;
            return (total, Math.Min(total, store.Live.Bytes ?? estimate));
        }
    }

    /// <inheritdoc cref="RocksStore.Fit"/>
    public Node.SpaceReport Fit()
    {
        lock (_fitting)
        {
            // RocksDB judges a merge by its input. If that is mostly garbage, only this class knows that the output fits.
            var outputFits = _isRunning && store.Live.Bytes * 5 / 4 < files.Volume.MergeBytes;
            var space = files.Fit(limitsMerges: !outputFits, getSpareLogBytes());
            Volatile.Write(ref _room, space.RoomBytes);
            return space;
        }
    }

    /// <summary>Waits until the compacted revisions have been removed, and then reclaims their disk space.</summary>
    /// <returns>False if a long read may have retained some of the space.</returns>
    /// <exception cref="StoreException">The disk is full or has failed.</exception>
    public async Task<bool> DefragmentAsync(string reason, CancellationToken cancellation)
    {
        await waitForCompaction().WaitAsync(cancellation);
        return await RunAsync(reason, async () =>
        {
            var reclaimed = (store.Live, store.Live.ObsoleteBytes);
            var isComplete = await files.DefragmentAsync();
            _reclaimed = isComplete ? reclaimed : _reclaimed;
            return isComplete;
        }, cancellation);
    }

    /// <summary>Reclaims the old copies of a range of keys that a conversion has moved.</summary>
    public Task DefragmentAsync(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> last, CancellationToken cancellation) =>
        RunAsync("a part has been converted", () => files.DefragmentAsync(first, last), cancellation);

    /// <summary>Rewrites the store if that is due. Pauses afterwards, for longer with each rewrite that has not helped.</summary>
    public async Task CheckAsync(CancellationToken stop)
    {
        if (files.Damage.IsFound || _turn.CurrentCount == 0 || StartIfDue(stop) is not { } rewrite)
        {
            return;
        }

        var started = time.GetTimestamp();
        try
        {
            _retryDelay = await rewrite.WaitAsync(stop) && !files.HasManySmallFiles && !files.HasOversizedFiles ? default : NextRetryDelay;
        }
        catch (StoreException error)
        {
            _retryDelay = NextRetryDelay;
            logger.BackgroundTaskFailed("Reclaiming space", _retryDelay, error.Message);
        }

        // Leave at least half of the time to requests. On a full volume, clients wait for the next attempt.
        await Task.Delay(time.GetElapsedTime(started), time, stop);
        for (var left = _retryDelay; left > TimeSpan.Zero; left -= RetryDelayMin)
        {
            await Task.Delay(RetryDelayMin, time, stop);
            left = Volatile.Read(ref _room) <= 0 && left > FullRetryDelayMax ? FullRetryDelayMax : left;
        }
    }

    /// <summary>
    /// Whether a rewrite is worth its cost, which is the size in use. That is so if it frees at least as much, or if the store
    /// approaches the quota, or if the volume is nearly full.
    /// </summary>
    /// <param name="obsolete">An upper bound for the garbage. It keeps an error in the size in use from causing endless rewrites.</param>
    /// <param name="room">The free space beyond the reserve.</param>
    private static bool IsDue(long total, long inUse, long obsolete, long quota, long room, long reserve)
    {
        var (garbage, capacity) = (Math.Min(obsolete, total - inUse), Math.Min(quota, total + Math.Max(0, room)));
        return (garbage >= Math.Max(1 << 20, capacity / 8) && (garbage >= inUse || total >= capacity * 0.6))
            || Math.Min(obsolete, total) >= Math.Max(room < -reserve / 4 ? 1 : reserve / 8, 2 * room);
    }

    private TimeSpan NextRetryDelay => TimeSpan.FromTicks(Math.Clamp(2 * _retryDelay.Ticks, RetryDelayMin.Ticks, RetryDelayMax.Ticks));

    private Task<bool>? StartIfDue(CancellationToken stop)
    {
        var (live, (total, inUse)) = (store.Live, SizeBytes);
        var obsolete = live == _reclaimed.Size ? live.ObsoleteBytes - _reclaimed.ObsoleteBytes : long.MaxValue;
        if (live.Bytes is not null && IsDue(total, inUse, obsolete, quotaBytes, Volatile.Read(ref _room), files.Volume.ReserveBytes))
        {
            return DefragmentAsync("it contains garbage", stop);
        }

        if (time.GetElapsedTime(_filesCheckedAt) < FileCheckInterval)
        {
            return null;
        }

        _filesCheckedAt = time.GetTimestamp();
        return files.HasOversizedFiles ? DefragmentAsync("the volume is running out of room for merges of large files", stop)
            : files.HasManySmallFiles ? RunAsync("it has many small files", files.DefragmentValuesAsync, stop)
            : null;
    }

    private async Task<bool> RunAsync(string reason, Func<Task<bool>> rewrite, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            _isRunning = true;
            Fit();
            var (started, before) = (time.GetTimestamp(), SizeBytes.Total);
            var isComplete = await rewrite();
            logger.RewroteStore(reason, before, SizeBytes.Total, time.GetElapsedTime(started).TotalSeconds);
            if (!isComplete)
            {
                logger.DefragmentationIncomplete();
            }

            return isComplete;
        }
        finally
        {
            _isRunning = false;
            _turn.Release();
        }
    }
}
