// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Histories;
using Raft.Agent.Layout;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Client.Reading;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.RollingBack;

/// <summary>
/// Runs a <see cref="RollbackTask"/>: plans the writes by comparing the target state with the current one, checks that they fit, and then
/// executes them. A run after an interruption plans again, and finds that the earlier writes are already right.
/// </summary>
/// <param name="openStore">Called only if the rollback needs a backup.</param>
internal sealed class PrefixRollback(
    RollbackTask task, Func<StoreSettings, BackupRepository> openStore, BackupSafeguards safeguards, Action<AgentStatus> report,
    TimeProvider time, ILogger logger)
{
    /// <summary>A target such as "5s ago" follows the user's clock, which can be ahead.</summary>
    private static readonly TimeSpan ClockDifferenceMax = TimeSpan.FromMinutes(1);

    private readonly EncryptionCheck _encryption = new();
    private RollbackReport _progress = new(RollbackStage.Comparing);

    private RollbackReport Progress
    {
        get => _progress;
        set => report(new() { Rollback = _progress = value });
    }

    public async Task<RollbackReport> RunAsync(CancellationToken cancellationToken)
    {
        if (task is not { Members.Endpoints: [_, ..], Prefix.Length: > 0 }
            || task.Target is not ({ Time: not null, Revision: null } or { Time: null, Revision: > 0 })
            || task is { IsPreview: false, RequestedRevision: null })
        {
            throw Invalid("A rollback needs a prefix, either a time or a revision as its target, and the revision of the request.");
        }

        var directory = Directory.CreateDirectory(Path.Combine(task.ScratchDirectory, $"rollback-{Guid.NewGuid():N}"));
        try
        {
            using var members = task.Members.OpenAll();
            using var tables = new ScratchTables(directory.FullName);
            var cluster = new LiveCluster(members, task, cancellationToken);
            await using var deletions = new DeletionFollower(cluster, tables, cancellationToken);
            await PlanAsync(cluster, tables, deletions, Path.Combine(directory.FullName, "backup"), cancellationToken);

            var batches = new WriteBatches(cluster, tables, Progress.RequestedRevision!.Value);
            var preview = await CheckAsync(cluster, tables, batches);
            if (task.IsPreview)
                return await PresentAsync(cluster, preview, cancellationToken);

            logger.LogInformation("Rolling back to revision {Revision}: {Counts}", Progress.TargetRevision, preview.Counts);
            Progress = Progress with { Stage = RollbackStage.Writing, Done = 0 };
            await new RollbackWriter(cluster, batches, deletions, Count, cancellationToken).RunAsync();
            return Progress;
        }
        finally
        {
            directory.Delete(recursive: true);
        }

        void Count(RollbackAction action) => Progress = Progress with { Done = Progress.Done + 1, Counts = Progress.Counts.Add(action) };
    }

    private static AgentException Invalid(string message) => new(AgentFailureReason.InvalidTask, message);

    private AgentException Unreachable(string cause) =>
        new(AgentFailureReason.TargetUnreachable, $"{cause} `{task.HistoryCommand}` shows the revisions that remain.");

    /// <summary>Fills the tables with the differences, and with the changes after the request.</summary>
    private async Task PlanAsync(
        LiveCluster cluster, ScratchTables tables, DeletionFollower deletions, string directory, CancellationToken cancellationToken)
    {
        var current = await cluster.ReadRevisionAsync();
        if (Math.Max(task.RequestedRevision ?? 0, task.Target.Revision ?? 0) is var highest && highest > current)
            throw Invalid($"Revision {highest} is in the future: the cluster is at revision {current}.");
        if (task.Target.Time - time.GetUtcNow() > ClockDifferenceMax)
            throw Invalid($"The time {task.Target.Time:u} is in the future. Check its time zone.");

        var ancestors = new AncestorSearch((await cluster.ReadPositionAsync()).History ?? new(), task.Cluster);
        var (inHistory, problem, isApproximate) = await HistoryTarget.FindAsync(cluster, ancestors, task.Target);
        if (inHistory is null && task.Store is null)
            throw Unreachable($"{problem}, and no reachable store has backups of this cluster.");

        // Read the deletions before a long restore, during which a compaction can remove them. A preview also dates the earlier ones.
        deletions.Covered = (task.IsPreview ? inHistory : null) ?? task.RequestedRevision ?? current;
        await deletions.TryCatchUpAsync();

        var hasArchive = task is { IsArchiving: true, Store: not null };
        if (inHistory is null || (isApproximate && hasArchive))
            await TryArchiveAsync(task.Target, isSource: true);
        if (Progress.Source is null)
        {
            await CompareWithHistoryAsync(cluster, tables, inHistory!.Value);
            if (task.IsPreview && hasArchive && !isApproximate)
                await TryArchiveAsync(new(Revision: inHistory), isSource: false);
        }

        await deletions.CatchUpAsync();
        var targetTime = await cluster.FindTimeAsync(Progress.TargetRevision) ?? Progress.TargetTime;
        Progress = Progress with { Stage = RollbackStage.Comparing, Total = tables.WriteCount, TargetTime = targetTime };

        async Task TryArchiveAsync(RecoveryPoint target, bool isSource)
        {
            try
            {
                await UseArchiveAsync(cluster, tables, deletions, target, isSource, directory, cancellationToken);
            }
            catch (Exception error) when (
                inHistory is not null && Progress.Source != RollbackSource.Backup && !cancellationToken.IsCancellationRequested)
            {
                logger.LogWarning("Continuing without the archive: {Error}", error.Message);
            }
            catch (AgentException error) when (problem is not null && error.ToFailure().Reason == AgentFailureReason.TargetUnreachable)
            {
                throw Unreachable($"{problem}. {error.Message}");
            }
        }
    }

    private async Task CompareWithHistoryAsync(LiveCluster cluster, ScratchTables tables, long revision)
    {
        try
        {
            await CompareAsync(cluster, tables, RollbackSource.History, revision, cluster.Reads.ReadRangeAsync(cluster.Range, revision));
        }
        catch (RpcException error) when (error.IsCompacted())
        {
            throw new AgentException(
                AgentFailureReason.SourceCompacted, $"Revision {revision} was compacted while it was being read.", error);
        }
    }

    private async Task UseArchiveAsync(
        LiveCluster cluster, ScratchTables tables, DeletionFollower deletions, RecoveryPoint target, bool isSource, string directory,
        CancellationToken cancellationToken)
    {
        Progress = Progress with { Stage = RollbackStage.Restoring };
        var live = await cluster.ReadPositionAsync();
        using var repository = openStore(task.Store!);
        var ancestors = new AncestorSearch(live.History ?? new(), task.Cluster);
        if (ancestors.Select(target) is { } ancestor)
        {
            // The ancestor's later writes are not those of the running cluster, so they explain nothing.
            if (!isSource)
                return;
            var (folder, point) = await ancestors.LocateAsync(repository, ancestor, target, cancellationToken);
            await using var earlier = await RestoreAsync(folder, point, liveIndex: null);
            ancestors.RequireUnique(ancestor, earlier.Revision);
            await CompareWithAsync(earlier);
            return;
        }

        var own = await HistoryFolder.FindAsync(repository, task.Members, task.Cluster, logger, cancellationToken);
        await using var state = await RestoreAsync(own, target, live.Applied.LogIndex);
        if (isSource)
            await CompareWithAsync(state);
        if (task.IsPreview || !await deletions.TryCatchUpAsync())
        {
            await state.ReplayLaterChangesAsync(cluster.Range, tables);
            deletions.Covered = Math.Max(deletions.Covered, state.Revision);
        }

        Task<ArchivedState> RestoreAsync(ClusterLocation folder, RecoveryPoint point, ulong? liveIndex) => ArchivedState.RestoreAsync(
            task with { Cluster = folder, Target = point }, repository, safeguards, liveIndex, directory, time, cancellationToken);

        async Task CompareWithAsync(ArchivedState source)
        {
            var pairs = source.ReadPairs(cluster.Range).ToAsyncEnumerable();
            await CompareAsync(cluster, tables, RollbackSource.Backup, source.Revision, pairs);
            deletions.Covered = Math.Max(deletions.Covered, Progress.RequestedRevision!.Value);

            // The state's clock is its highest timestamp, which may be wrong.
            Progress = Progress with { TargetTime = source.Time > (target.Time ?? time.GetUtcNow()) ? null : source.Time };
        }
    }

    private async Task CompareAsync(
        LiveCluster cluster, ScratchTables tables, RollbackSource source, long revision, IAsyncEnumerable<Pair> pairs)
    {
        var requested = task.RequestedRevision ?? await cluster.ReadRevisionAsync();
        if (revision > requested)
            throw Invalid($"The target is revision {revision}, which is after the request at revision {requested}.");

        Progress = new(RollbackStage.Comparing) { Source = source, TargetRevision = revision, RequestedRevision = requested };
        await foreach (var (wanted, found) in KeyComparison.AlignAsync(pairs, cluster.Reads.ReadRangeAsync(cluster.Range, revision: 0)))
        {
            var write = PlannedWrite.Between(wanted, found);
            if (write is not null)
                tables.Add(write);
            _encryption.Add(found, write?.Value);
            Progress = Progress with { Done = Progress.Done + 1 };
        }
    }

    /// <summary>Finds out what the plan would do, and throws if that does not fit.</summary>
    private static async Task<RollbackPreview> CheckAsync(LiveCluster cluster, ScratchTables tables, WriteBatches batches)
    {
        var (preview, space) = (new RollbackPreview(tables), await SpaceCheck.CreateAsync(cluster));
        foreach (var batch in batches.Read())
        {
            foreach (var (write, action) in await batches.DecideAsync(batch))
            {
                preview.Add(write, action);
                if (action == write.Action)
                    space.Add(write);
            }
        }

        await space.EnsureFitsAsync();
        return preview;
    }

    private async Task<RollbackReport> PresentAsync(LiveCluster cluster, RollbackPreview preview, CancellationToken cancellationToken)
    {
        if (task.Values is { } reader)
        {
            await ValueEndpoint.ServeAsync(
                reader, await preview.ReadValuesAsync(cluster), () => Progress = Progress with { Stage = RollbackStage.ServingValues },
                cancellationToken);
        }

        return Progress with { Counts = preview.Counts, Keys = await preview.ListKeysAsync(cluster), Warning = _encryption.Warning };
    }
}
