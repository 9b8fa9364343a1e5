// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using Raft.Serving;
using Raft.Storage.Ordered;

namespace Raft.Server.Upkeep.Space;

/// <summary>Runs all rewrites of the store, one at a time, and remembers them for the <see cref="SpacePolicy"/>.</summary>
/// <param name="waitForCompaction">Completes when the compacted revisions have been removed.</param>
/// <param name="onStarted">Called before each rewrite, once <see cref="Describe"/> reports it.</param>
[SuppressMessage("Design", "CA1001", Justification = "A rewrite can outlive the member, and holds the semaphore.")]
internal sealed class StoreRewrites(
    RocksStore files, ConcurrentStore store, Func<Task> waitForCompaction, Action onStarted, TimeProvider time, ILogger logger)
{
    private readonly SemaphoreSlim _turn = new(1);
    private volatile bool _isRunning;
    private volatile History _history = new();

    public bool IsRunning => _isRunning;

    /// <summary>The size of the store, and the size that it would have after a defragmentation, in bytes.</summary>
    public (long Total, long InUse) SizeBytes
    {
        get
        {
            var (total, estimate) = files.SizeBytes;
            return (total, Math.Min(total, store.Live.Bytes ?? estimate));
        }
    }

    /// <summary>Adds the size of the store, its garbage and the rewrites to the facts.</summary>
    public SpaceFacts Describe(SpaceFacts facts, long compactedRevision)
    {
        // Measure last. A size from before a rewrite would seem to have no garbage.
        var (isRunning, history, live) = (_isRunning, _history, store.Live);
        var total = files.SizeBytes.Total;
        return facts with
        {
            StoreBytes = total,
            SavedBytes = total - files.DiskBytes,
            InUseBytes = live.Bytes,
            ObsoleteBytes = live == history.Reclaimed.Size ? live.ObsoleteBytes - history.Reclaimed.ObsoleteBytes : long.MaxValue,
            HasNewCompaction = compactedRevision > history.CompactedRevision,
            IsRewriting = isRunning,
            LastRewrite = history.EndedAt is { } ended ? history.Last with { Age = time.GetElapsedTime(ended) } : null,
        };
    }

    /// <summary>Waits until the compacted revisions have been removed, and then reclaims their disk space.</summary>
    /// <exception cref="StoreException">The disk is full or has failed.</exception>
    public async Task DefragmentAsync(string reason, CancellationToken cancellation)
    {
        long compacted;
        using (var view = store.OpenView())
        {
            compacted = view.CompactedRevision;
        }

        await waitForCompaction().WaitAsync(cancellation);
        await RunAsync(reason, async () =>
        {
            var reclaimed = (store.Live, store.Live.ObsoleteBytes);
            _history = _history with { CompactedRevision = Math.Max(compacted, _history.CompactedRevision) };
            var isComplete = await files.DefragmentAsync();
            _history = isComplete ? _history with { Reclaimed = reclaimed } : _history;
            return isComplete;
        }, cancellation);
    }

    /// <summary>Reclaims the old copies of a range of keys that a conversion has moved.</summary>
    public Task DefragmentAsync(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> last, CancellationToken cancellation) =>
        RunAsync("a part has been converted", () => files.DefragmentAsync(first, last), cancellation);

    public Task DefragmentValuesAsync(string reason, CancellationToken cancellation) =>
        RunAsync(reason, files.DefragmentValuesAsync, cancellation);

    private async Task RunAsync(string reason, Func<Task<bool>> rewrite, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        var (started, hasHelped, hasFailed) = (time.GetTimestamp(), false, true);
        try
        {
            _isRunning = true;
            onStarted();
            var before = SizeBytes.Total;
            var isComplete = await rewrite();
            (hasHelped, hasFailed) = (isComplete && !files.HasManySmallFiles && !files.HasOversizedFiles, false);
            logger.RewroteStore(reason, before, SizeBytes.Total, time.GetElapsedTime(started).TotalSeconds);
            if (!isComplete)
            {
                logger.DefragmentationIncomplete();
            }
        }
        finally
        {
            var last = new PastRewrite(TimeSpan.Zero, time.GetElapsedTime(started), hasHelped ? 0 : _history.Last.Misses + 1, hasFailed);
            _history = _history with { Last = last, EndedAt = time.GetTimestamp() };
            _isRunning = false;
            _turn.Release();
        }
    }

    /// <param name="Reclaimed">The garbage that the last complete rewrite has removed. Until then, anything may be garbage.</param>
    private sealed record History(
        (LiveSize? Size, long ObsoleteBytes) Reclaimed = default, long CompactedRevision = 0, PastRewrite Last = default,
        long? EndedAt = null);
}
