// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Stores;
using Raft.AgentApi;

namespace Raft.Agent.Layout;

/// <summary>The archived log of one cluster, as described by the segment names and the chain heads.</summary>
internal sealed record LogArchive(IReadOnlyList<LogChain> Chains)
{
    private const int AttemptsMax = 3;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The chain that contains the last archived entry, or null if the archive is empty.</summary>
    public LogChain? Newest => Chains.MaxBy(static chain => (chain.Last, chain.Head?.CompleteAt, chain.Start));

    /// <summary>Lists the archive, and gives the archiver a limited time to reach an index.</summary>
    public static async Task<LogArchive> WaitForAsync(
        BackupRepository repository, ClusterLocation cluster, ulong index, TimeProvider time, CancellationToken cancellationToken)
    {
        var (started, timeout, interval) = (time.GetTimestamp(), TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(2));
        while (true)
        {
            var archive = await ReadAsync(repository, cluster, cancellationToken);
            if (archive.Newest is not { } newest || newest.Last >= index || time.GetElapsedTime(started) > timeout)
                return archive;
            await Task.Delay(interval, cancellationToken);
        }
    }

    public static async Task<LogArchive> ReadAsync(
        BackupRepository repository, ClusterLocation cluster, CancellationToken cancellationToken)
    {
        var prefix = ObjectNames.GetLogPrefix(cluster);
        var objects = await repository.Store.ListAsync(prefix, cancellationToken).ToListAsync(cancellationToken);
        List<LogChain> chains = [];
        foreach (var folder in objects.GroupBy(stored => SegmentName.ParseIndex(stored.Name[prefix.Length..].Split('/')[0])))
        {
            if (folder.Key is { } start)
                chains.Add(await ReadChainAsync(repository, cluster, start, ParseSegments(folder), cancellationToken));
        }

        return new LogArchive(chains);
    }

    /// <summary>Returns the index of the last lost entry, given that a replay cannot continue after <paramref name="reached"/>.</summary>
    public ulong GetEndOfDamage(ulong reached) => Chains
        .SelectMany(static chain => chain.Segments, static (_, segment) => segment.Name)
        .Where(name => name.Last > reached)
        .Select(name => name.First > reached + 1 ? name.First - 1 : name.Last)
        .DefaultIfEmpty(reached)
        .Min();

    /// <summary>Returns the chain that extends furthest beyond an index, or null if no chain covers that index.</summary>
    /// <param name="backups">
    /// All backups. They distinguish expired segments from lost ones, because retention deletes the log only up to a backup.
    /// </param>
    public LogChain? FindChain(ulong index, IEnumerable<StoredBackup> backups)
    {
        return Chains
            .Where(chain => chain.Start <= index + 1 && index <= chain.Last && !HasExpired(chain))
            .MaxBy(chain => (chain.GetReach(index), chain.Head?.CompleteAt));

        bool HasExpired(LogChain chain) =>
            chain.Segments is [{ Name.First: var first }, ..] && first > index + 1
            && backups.Any(backup => first <= backup.Manifest.LogIndex + 1);
    }

    private static async Task<LogChain> ReadChainAsync(
        BackupRepository repository, ClusterLocation cluster, ulong start, List<StoredSegment> segments,
        CancellationToken cancellationToken)
    {
        ChainHead? head;
        try
        {
            head = await FindHeadAsync(repository, ChainHead.GetName(cluster, start), cancellationToken);
        }
        catch (Exception error) when (error.IsUnreadableObject())
        {
            return new LogChain(start, segments, Head: null, error.ToFailure());
        }

        // List again if the head names an unlisted segment. The archiver keeps running, and some stores update their listings late.
        var last = SegmentName.TryParse(head?.LastSegment);
        for (var listings = 1; last is not null && !segments.Exists(segment => segment.Name == last); listings++)
        {
            if (listings == AttemptsMax)
            {
                // Add the unlisted segment anyway. A reader either finds it by name or reports it as missing.
                segments = [.. segments.Append(new StoredSegment(last, Bytes: 0)).OrderBy(static segment => segment.Name.First)];
                break;
            }

            await Task.Delay(RetryInterval, cancellationToken);
            var listing = repository.Store.ListAsync(ObjectNames.GetChainPrefix(cluster, start), cancellationToken);
            segments = ParseSegments(await listing.ToListAsync(cancellationToken));
        }

        return new LogChain(start, segments, head, HeadFailure: null);
    }

    /// <summary>
    /// Reads a chain's head. Retries if it is unreadable, because the archiver replaces it often and some stores expose partial writes.
    /// </summary>
    private static async Task<ChainHead?> FindHeadAsync(BackupRepository repository, string name, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await repository.FindDocumentAsync<ChainHead>(name, cancellationToken);
            }
            catch (Exception error) when (error.IsUnreadableObject() && attempt < AttemptsMax)
            {
                await Task.Delay(RetryInterval, cancellationToken);
            }
        }
    }

    private static List<StoredSegment> ParseSegments(IEnumerable<StoredObject> objects) =>
    [
        .. from stored in objects
           let name = SegmentName.TryParse(stored.Name)
           where name is not null
           orderby name.First
           select new StoredSegment(name, stored.Bytes),
    ];
}
