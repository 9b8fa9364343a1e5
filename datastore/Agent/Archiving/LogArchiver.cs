// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using Raft.Agent.Layout;
using Raft.Agent.Stores;
using Raft.AgentApi;

namespace Raft.Agent.Archiving;

/// <summary>Uploads the committed log continuously. All state is in the store, so any number of archivers can run at any time.</summary>
internal sealed class LogArchiver(
    ArchiveTask task, BackupRepository repository, Action<AgentStatus> report, TimeProvider time, ILogger logger)
{
    /// <summary>
    /// Maximum number of batches waiting to be uploaded. The members' logs are bounded, so the archiver continues to read while an
    /// upload is slow.
    /// </summary>
    private const int QueuedBatchesMax = 8;

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StatusInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ListingInterval = TimeSpan.FromMinutes(1);

    /// <summary>The search for a rival lists all archives of the name, so its interval doubles up to this.</summary>
    private static readonly TimeSpan RivalIntervalMax = TimeSpan.FromMinutes(10);

    private readonly ArchiveTracker _tracker = new(report, time);

    public Task RunAsync(CancellationToken cancellationToken) =>
        RunTogetherAsync([ArchiveAsync, WatchBackupsAsync, WatchRivalsAsync, PublishStatusAsync], cancellationToken);

    private async Task ArchiveAsync(CancellationToken cancellationToken)
    {
        var end = await RetryAsync(ArchiveActivity.Listing, () => FindEndAsync(cancellationToken), cancellationToken);
        var batches = Channel.CreateBounded<ArchiveBatch>(QueuedBatchesMax);
        var follower = new LogFollower(task, end?.Last, end?.Head?.History, batches.Writer, _tracker, time, logger);
        await RunTogetherAsync([follower.RunAsync, token => UploadAsync(batches.Reader, end, token)], cancellationToken);
    }

    private async Task<ArchiveEnd?> FindEndAsync(CancellationToken cancellationToken)
    {
        var archive = await LogArchive.ReadAsync(repository, task.Cluster, cancellationToken);
        if (archive.Newest is not { } chain || chain.Segments.MaxBy(static segment => segment.Name.Last) is not { } last)
            return null;

        try
        {
            var segment = await ArchiveSegment.ReadAsync(repository, last.Name, cancellationToken);
            logger.LogInformation("Resuming archiving after index {Index}", chain.Last);
            _tracker.HandleResumed(chain);
            return new ArchiveEnd(segment, last.Name, chain.Head);
        }
        catch (Exception error) when (error.IsUnreadableObject())
        {
            logger.LogWarning("Cannot resume archiving; starting from the oldest available entry: {Error}", error.Message);
            return null;
        }
    }

    private async Task UploadAsync(ChannelReader<ArchiveBatch> batches, ArchiveEnd? end, CancellationToken stopping)
    {
        // A graceful shutdown uploads the entries that have already been received.
        using var drain = new CancellationTokenSource();
        await using var registration = stopping.Register(() => drain.CancelAfter(DrainTimeout));
        var (chain, head) = (end?.Last.Previous.Chain, new ChainHead(end?.Segment.ToString(), end?.Head?.CompleteAt, task.Schedule));
        await foreach (var batch in batches.ReadAllAsync(drain.Token))
        {
            if (chain != batch.Segment.Previous.Chain)
                (chain, head) = (batch.Segment.Previous.Chain, head with { LastSegment = null, CompleteAt = null });

            var stored = await RetryAsync(ArchiveActivity.Uploading, () => WriteSegmentAsync(batch.Segment, drain.Token), drain.Token);
            head = new ChainHead(stored?.Name.ToString() ?? head.LastSegment, batch.CompleteAt ?? head.CompleteAt, task.Schedule)
            {
                History = batch.History,
                Site = repository.Site,
            };

            // Write the head only after the last queued batch, because some stores limit the rate of writes to one name.
            var isHeadWritten = batches.Count == 0 && await TryWriteHeadAsync(batch.Segment.Previous.Chain, head, drain.Token);
            _tracker.HandleUploaded(batch, stored?.Bytes ?? 0, isHeadWritten);
        }
    }

    private async Task<StoredSegment?> WriteSegmentAsync(ArchiveSegment segment, CancellationToken cancellationToken)
    {
        repository.ReloadKeys();
        return segment.Entries.Count > 0 ? await segment.WriteAsync(repository, task.Cluster, cancellationToken) : null;
    }

    /// <summary>
    /// Tries to update the chain head. A failure does not stop the archiver, because immutable buckets accept new segments but reject
    /// overwrites.
    /// </summary>
    private async Task<bool> TryWriteHeadAsync(ulong chain, ChainHead head, CancellationToken cancellationToken)
    {
        try
        {
            var name = ChainHead.GetName(task.Cluster, chain);
            await repository.Store.PutAsync(name, await repository.SealAsync(name, head, cancellationToken), cancellationToken);
            _tracker.SetFailure(ArchiveActivity.WritingHead, null);
            return true;
        }
        catch (ObjectStoreException error)
        {
            logger.LogWarning("Failed to record the end of the archive: {Error}", error.Message);
            _tracker.SetFailure(ArchiveActivity.WritingHead, error.ToFailure());
            return false;
        }
    }

    private async Task WatchBackupsAsync(CancellationToken cancellationToken)
    {
        (ulong Chain, BackupCatalog? Catalog, long At) listed = default;
        using var timer = new PeriodicTimer(StatusInterval, time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            if (_tracker.Current is not ({ } chain, var hasBase)
                || (chain == listed.Chain && time.GetElapsedTime(listed.At) < (hasBase ? ListingInterval : RetryDelay)))
            {
                continue;
            }

            var previous = chain == listed.Chain ? listed.Catalog : null;
            var catalog = await RetryAsync(ArchiveActivity.Listing, () => ListAsync(chain, previous, cancellationToken), cancellationToken);
            listed = (chain, catalog, time.GetTimestamp());
        }
    }

    /// <returns>The catalog on which the status is based, or null if the listing does not contain the chain yet.</returns>
    private async Task<BackupCatalog?> ListAsync(ulong start, BackupCatalog? previous, CancellationToken cancellationToken)
    {
        // A week's archive contains tens of thousands of objects, so list it only when the backups have changed.
        var catalog = await BackupCatalog.ReadAsync(repository, task.Cluster, previous, cancellationToken);
        if (ReferenceEquals(catalog, previous))
            return catalog;

        var archive = await LogArchive.ReadAsync(repository, task.Cluster, cancellationToken);
        if (archive.Chains.FirstOrDefault(chain => chain.Start == start) is not { } current)
            return null;

        _tracker.HandleListed(catalog, archive, current);
        return catalog;
    }

    private async Task WatchRivalsAsync(CancellationToken cancellationToken)
    {
        for (var interval = task.DelayMax; ; interval = new[] { 2 * interval, RivalIntervalMax }.Min())
        {
            await Task.Delay(interval, time, cancellationToken);
            try
            {
                _tracker.SetRival(await StoreInventory.FindRivalAsync(repository, task.Cluster, cancellationToken));
            }
            catch (ObjectStoreException error)
            {
                logger.LogWarning("Failed to look for other clusters with this name: {Error}", error.Message);
            }
        }
    }

    private async Task PublishStatusAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(StatusInterval, time);
        do
        {
            _tracker.Publish();
        }
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }

    private async Task<T> RetryAsync<T>(ArchiveActivity activity, Func<Task<T>> request, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var result = await request();
                _tracker.SetFailure(activity, null);
                return result;
            }
            catch (ObjectStoreException error)
            {
                logger.LogWarning("{Activity} failed; retrying in {Delay}: {Error}", activity, RetryDelay, error.Message);
                _tracker.SetFailure(activity, error.ToFailure());
                await Task.Delay(RetryDelay, cancellationToken);
            }
        }
    }

    /// <summary>Stops all loops as soon as one of them ends, so that the process does not appear healthy after a loop has failed.</summary>
    private static async Task RunTogetherAsync(Func<CancellationToken, Task>[] loops, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = loops.Select(loop => loop(stop.Token)).ToList();
        await Task.WhenAny(running);
        await stop.CancelAsync();
        await Task.WhenAll(running);
    }

    private sealed record ArchiveEnd(ArchiveSegment Last, SegmentName Segment, ChainHead? Head);
}
