// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Backups;
using Raft.Agent.Histories;
using Raft.Agent.Layout;
using Raft.Agent.Restoring;
using Raft.Agent.Stores;
using Raft.AgentApi;
using Raft.Backup;
using Raft.Client.Reading;
using Raft.Protocol.V1;

namespace Raft.Agent.InPlace;

/// <summary>Runs a <see cref="RestorePreviewTask"/>. It takes the same path as the restore, and changes nothing in the cluster.</summary>
internal sealed class RestorePreviewer(
    RestorePreviewTask task, BackupRepository repository, BackupSafeguards safeguards, Action<AgentStatus> report, TimeProvider time,
    ILogger logger)
{
    /// <summary>A target such as "5s ago" follows the user's clock, which can be ahead, and the archive trails the cluster.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private string? _saveProblem;

    public async Task<RestorePreview> RunAsync(CancellationToken stop)
    {
        using var cluster = new ReplacedCluster(task.Members, task.Cluster, time, logger, stop);
        var live = await TryReadAsync(() => ReadLiveAsync(cluster));
        var origin = await SelectAsync(live, stop);
        await CheckStoreAsync(stop);

        long? keys = null;
        var restore = new RestoreTask(task.Store, origin, task.Members, ClusterId: 0, MemberId: 0, BumpRevision: null);
        var restorer = new ClusterRestorer(restore, repository, safeguards, report, logger);
        var result = await restorer.RestoreAsync(Begin, stop);

        var target = result.Restore!;
        return new(target.Uri, target.LogIndex, target.OriginalRevision, target.StateAt)
        {
            Writes = live is null ? null : await TryReadAsync(() => CountWritesAsync(cluster, live.Folder, target)),
            Keys = keys,
            SaveProblem = _saveProblem,
        };

        IRestoreAttempt Begin(string name, HistoryAncestor? parent) =>
            new OfflineRestore(task.ScratchDirectory, name, CompareAsync, report, stop);

        async Task<long> CompareAsync(RestoredState state, string folder)
        {
            keys = live is null ? null : await TryReadAsync(() => CountKeysAsync(state, cluster, stop));
            return state.Position.Revision;
        }
    }

    private static async Task<long?> CountKeysAsync(RestoredState state, ReplacedCluster cluster, CancellationToken stop)
    {
        using var view = state.OpenView();
        var restored = view.Pairs(KeyInterval.All.Start, KeyInterval.All.End).ToAsyncEnumerable();
        var pairs = KeyComparison.AlignAsync(restored, cluster.ListKeysAsync());
        return await pairs.LongCountAsync(static pair => pair.Wanted?.ModRevision != pair.Existing?.ModRevision, stop);
    }

    private static async Task<long?> CountWritesAsync(ReplacedCluster cluster, ClusterLocation own, RestoreResult target)
    {
        var live = await cluster.ReadPositionAsync();
        var earlier = new StatePosition { Revision = target.OriginalRevision, LogIndex = (ulong)target.LogIndex };
        var folder = BackupLocation.TryParse(target.Uri)!.Cluster;
        return folder == own ? LaterWrites.Count(earlier, live) : LaterWrites.Count(earlier, folder, live);
    }

    private static bool Covers(LogChain chain, RecoveryPoint target, PositionResponse live) => target.Time is { } moment
        ? chain.Head?.CompleteAt >= moment
        : chain.Last >= Math.Min((ulong?)target.LogIndex ?? ulong.MaxValue, live.Applied.LogIndex);

    private async Task<LiveState?> ReadLiveAsync(ReplacedCluster cluster)
    {
        var position = await cluster.ReadPositionAsync();
        await cluster.ReadAccessAsync();
        var folder = await cluster.FindFolderAsync(repository);
        return new(folder, position);
    }

    /// <summary>Names the running history if the target is in it, because a rehearsal elsewhere may have run at the same time.</summary>
    private async Task<RestoreOrigin> SelectAsync(LiveState? live, CancellationToken stop)
    {
        if (task.Origin is not RestoreOrigin.NewestBackup { Target: var target } origin)
            return task.Origin;
        if (target.Time - time.GetUtcNow() > Patience)
            throw new AgentException(AgentFailureReason.InvalidTask, $"The time {target.Time:u} is in the future. Check its time zone.");
        if (origin.ClusterId is not null || (origin.Namespace, origin.Name) != (task.Cluster.Namespace, task.Cluster.Name))
            return origin;

        var needsRunningHistory = target is { Time: null, Revision: null };
        if (live is null)
            return needsRunningHistory ? origin with { ClusterId = task.Cluster.ClusterId } : origin;
        if (!needsRunningHistory && new AncestorSearch(live.Position.History ?? new(), task.Cluster).Select(target) is not null)
            return origin;

        await AwaitArchiveAsync(live, target, stop);
        return origin with { ClusterId = live.Folder.ClusterId };
    }

    private async Task AwaitArchiveAsync(LiveState live, RecoveryPoint target, CancellationToken stop)
    {
        var started = time.GetTimestamp();
        while (time.GetElapsedTime(started) < Patience)
        {
            var archive = await LogArchive.ReadAsync(repository, live.Folder, stop);
            if (archive.Newest is not { } chain || Covers(chain, target, live.Position))
                return;

            await Task.Delay(PollInterval, time, stop);
        }
    }

    private async Task CheckStoreAsync(CancellationToken stop)
    {
        try
        {
            await StoreProbe.CheckAccessAsync(repository, task.Cluster.Namespace, stop);
        }
        catch (ObjectStoreException error)
        {
            _saveProblem ??= $"The store cannot be written. {error.ToFailure().ToWarning()}";
        }
    }

    /// <summary>A cluster that cannot be read may be the reason for the restore, so that is a finding and no failure.</summary>
    private async Task<T?> TryReadAsync<T>(Func<Task<T>> readAsync)
    {
        try
        {
            return await readAsync();
        }
        catch (Exception error) when (error.IsMemberFailure())
        {
            _saveProblem ??= $"The cluster cannot be read. {error.ToFailure().ToWarning()}";
            return default;
        }
    }

    private sealed record LiveState(ClusterLocation Folder, PositionResponse Position);
}
