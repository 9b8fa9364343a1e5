// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Agent.Layout;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Protocol;
using Raft.Protocol.V1;

namespace Raft.Agent.Restoring;

/// <summary>Initializes the first member of a new cluster from a store, or creates a snapshot. It only reads the store.</summary>
internal sealed class ClusterRestorer(
    RestoreTask task, BackupRepository repository, BackupSafeguards safeguards, Action<AgentStatus> report, ILogger logger)
{
    private static readonly TimeSpan IdentityTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Many stores truncate modification times.</summary>
    private static readonly TimeSpan StoredTimePrecision = TimeSpan.FromSeconds(1);

    private static readonly Version FirstReleaseWithJumps = new(0, 9, 0);

    private readonly RestoreChoices _choices = new(task);

    /// <summary>Starts an attempt to restore the named object.</summary>
    /// <param name="parent">The history that the object belongs to, if it is a backup.</param>
    public delegate IRestoreAttempt Begin(string name, HistoryAncestor? parent);

    /// <returns>An empty result if an earlier attempt has already initialized the member.</returns>
    public async Task<AgentResult> RunAsync(CancellationToken cancellationToken)
    {
        if (task.SnapshotFile is { } file)
        {
            return await RestoreAsync(
                (name, parent) => FileRestore.Begin(file, task.BumpRevision, parent, name, report, cancellationToken), cancellationToken);
        }

        if (task.Member.Endpoints is not [var endpoint])
            throw new AgentException(AgentFailureReason.InvalidTask, "A restore must name exactly one member.");

        using var channel = task.Member.Open(endpoint);
        var member = new Bootstrap.BootstrapClient(channel);
        var identity = await member.IdentityAsync(new(), deadline: DateTime.UtcNow + IdentityTimeout, cancellationToken: cancellationToken);
        if (identity.State == IdentityResponse.Types.State.Initialized
            && (identity.ClusterId, identity.MemberId) == (task.ClusterId, task.MemberId))
        {
            return new();
        }

        if (await ClusterSearch.IsAbsentAsync(repository, task.Origin, cancellationToken))
        {
            var empty = new InitializeRequest { ClusterId = task.ClusterId, MemberId = task.MemberId, FormNewCluster = true };
            await member.InitializeAsync(empty, deadline: DateTime.UtcNow + IdentityTimeout, cancellationToken: cancellationToken);
            return new() { StartedEmpty = true };
        }

        RequireJumps(identity);
        var ids = (task.ClusterId, task.MemberId);
        var access = task.Access is { } saved ? await SavedAccess.ReadAsync(repository, saved, cancellationToken) : null;
        return await RestoreAsync(
            (name, parent) => new RestoreCall(member, ids, CreateEnd(parent), name, report, cancellationToken) { Access = access },
            cancellationToken);
    }

    /// <summary>Restores the origin of the task, and leaves the destination to the attempts.</summary>
    public async Task<AgentResult> RestoreAsync(Begin begin, CancellationToken cancellationToken) => new()
    {
        Restore = task.Origin switch
        {
            RestoreOrigin.NamedBackup named => await RestoreNamedAsync(begin, named, cancellationToken),
            RestoreOrigin.NewestBackup newest => await RestoreNewestAsync(begin, newest, cancellationToken),
            RestoreOrigin.EtcdSnapshot snapshot => await ImportAsync(begin, snapshot.Key, cancellationToken),
            _ => throw new AgentException(AgentFailureReason.InvalidTask, "A restore must have an origin."),
        },
    };

    /// <summary>An earlier member would ignore the jump, and use revisions twice. An empty member reports only its release.</summary>
    private void RequireJumps(IdentityResponse member)
    {
        if (task.BumpRevision is null && Version.TryParse(member.Version, out var release) && release < FirstReleaseWithJumps)
        {
            throw new AgentException(
                AgentFailureReason.InvalidTask,
                $"The member runs release {release}, which cannot make the revision jump. Restore into members of {FirstReleaseWithJumps} "
                + "or later.");
        }
    }

    private RestoreEnd CreateEnd(HistoryAncestor? parent) => new()
    {
        Parent = parent,
        Jumps = task.BumpRevision is null,
        RevisionBump = task.BumpRevision ?? 0,
        RootUser = task.RootUser ?? "",
        KeepsStandby = task.KeepsStandby == true,
    };

    private async Task<RestoreResult?> RestoreNamedAsync(
        Begin begin, RestoreOrigin.NamedBackup origin, CancellationToken cancellationToken)
    {
        var manifest = await new BackupFolder(repository, origin.Backup).ReadManifestAsync(cancellationToken);
        var named = new StoredBackup(origin.Backup, manifest, BackupIntegrity.Unverified);
        var catalog = await BackupCatalog.ReadAsync(repository, origin.Backup.Cluster, previous: null, cancellationToken);
        var archive = await LogArchive.ReadAsync(repository, origin.Backup.Cluster, cancellationToken);

        // Add the named backup explicitly, because the listing may not include it yet.
        var backups = catalog.Backups.Prepend(named).DistinctBy(static backup => backup.Location)
            .Where(backup => BackupOrder.AreOne(backup.Manifest, manifest));
        var planner = new ReplayPlanner(
            repository, safeguards, [.. backups.OrderByDescending(static backup => backup.Manifest.LogIndex)], archive);
        var plans = await planner.PlanAsync(named, origin.Target, cancellationToken);
        return await TryPlansAsync(begin, plans, unreadable: [], named, cancellationToken);
    }

    private async Task<RestoreResult?> RestoreNewestAsync(
        Begin begin, RestoreOrigin.NewestBackup origin, CancellationToken cancellationToken)
    {
        var ((_, catalog, archive), target) = await ClusterSearch.FindAsync(repository, origin, _choices, cancellationToken);
        var planner = new ReplayPlanner(repository, safeguards, SelectHistory(catalog, target), archive);
        var plans = (await planner.PlanAsync(named: null, target, cancellationToken)).ToList();

        // With an explicit target, all backups lead to the same state, so unreadable ones matter only if none is usable.
        var isLatest = target is { Time: null, Revision: null, LogIndex: null };
        var oldest = catalog.Backups is [.., var last] ? last : null;
        return await TryPlansAsync(begin, plans, isLatest || plans.Count == 0 ? catalog.Unreadable : [], oldest, cancellationToken);
    }

    /// <summary>If one folder has several histories, only the log index of one's last backup selects it.</summary>
    private IReadOnlyList<StoredBackup> SelectHistory(BackupCatalog catalog, RecoveryPoint target)
    {
        var histories = BackupOrder.Split(catalog.Backups);
        if (histories.Count <= 1)
            return catalog.Backups;
        return histories.FindAll(history => (long)history[0].Manifest.LogIndex == target.LogIndex && !target.Exclusive) is [var only]
            ? only
            : throw _choices.SeveralHistories(histories.Select(static history => history[0]));
    }

    private async Task<RestoreResult?> TryPlansAsync(
        Begin begin,
        IEnumerable<ReplayPlan> plans,
        IReadOnlyList<UnreadableBackup> unreadable,
        StoredBackup? oldest,
        CancellationToken cancellationToken)
    {
        AgentFailure? damage = null;
        foreach (var plan in plans)
        {
            if (plan.Candidates is { Places.Count: > 1 } candidates)
                throw _choices.AmbiguousTime(plan.Backup.Location.Cluster, candidates);

            // The position of an unreadable backup is unknown, so only an archive that was complete after it can replace it.
            var skipped = FindSkipped(plan.Backup, unreadable);
            if (skipped.Find(backup => plan.CompleteAt <= backup.StoredAt + StoredTimePrecision) is { } lost)
                throw _choices.OnlyOlderState(lost.Failure, plan.Backup, plan.Reach);
            damage = skipped.FirstOrDefault()?.Failure ?? damage;
            var log = new LogTransfer(repository, safeguards, plan);
            try
            {
                var result = await RestoreAsync(begin, plan, log, cancellationToken);
                if (result is null || damage is null)
                    return result;
                logger.LogWarning("{Warning}", DescribeFallback(damage));
                return result with { Warning = $"{result.Warning} {DescribeFallback(damage)}".TrimStart() };
            }
            catch (Exception error) when (error.ToFailure().IsDamage)
            {
                await ThrowIfDeletedAsync(plan.Backup, cancellationToken);
                if (error == log.ReadFailure)
                    throw;
                logger.LogWarning("Skipping the backup {Backup}: {Error}", plan.Backup.Location, error.Message);
                damage ??= error.ToFailure();
            }
            catch (AgentException error) when (error.Reason == AgentFailureReason.TargetUnreachable && damage is not null)
            {
                throw _choices.OnlyOlderState(damage, plan.Backup, plan.Reach, error);
            }
        }

        var failure = damage ?? (unreadable is [var newest, ..] ? newest.Failure : null);
        throw failure is null
            ? new AgentException(
                AgentFailureReason.TargetUnreachable,
                $"The target precedes the oldest backup ({oldest?.Manifest.CompletedAt:u}, revision {oldest?.Manifest.Revision}); choose a "
                + "later target.")
            : new AgentException(failure.Reason, failure.Message);
    }

    private async Task<RestoreResult?> RestoreAsync(
        Begin begin, ReplayPlan plan, LogTransfer log, CancellationToken cancellationToken)
    {
        if (plan.Target.LogIndex > plan.End)
            throw plan.Unreachable();

        var (folder, manifest) = (new BackupFolder(repository, plan.Backup.Location), plan.Backup.Manifest);
        logger.LogInformation("Restoring {Uri} with the target {Target}", folder.Uri, plan.Target);
        var cluster = plan.Backup.Location.Cluster;
        var highest = task.BumpRevision > 0 ? await ClusterSearch.FindHighestRevisionAsync(repository, cluster, cancellationToken) : 0;
        await using var snapshot = await folder.OpenSnapshotAsync(manifest.Data, cancellationToken);
        using var call = begin(folder.GetName(manifest.Data), DescribeParent(cluster));
        var start = new RestoreStart
        {
            SnapshotBytes = manifest.Data.Bytes,
            SnapshotHashes = { safeguards.GetExpectedHashes(manifest) },
            Target = plan.Target,
        };
        await call.SendSnapshotAsync(start, snapshot);
        var response = await log.RunAsync(call, cancellationToken);
        return ToResult(folder.Uri, response, highest) is { } result ? result with { StateAt = GetTimeOf(response.Restored, plan) } : null;
    }

    /// <summary>Retention on another machine may have deleted the backup. That is not damage, so do not use an older state.</summary>
    private async Task ThrowIfDeletedAsync(StoredBackup backup, CancellationToken cancellationToken)
    {
        var folder = new BackupFolder(repository, backup.Location);
        await using var manifest = await repository.TryOpenStoredAsync(folder.ManifestName, cancellationToken);
        if (manifest is null)
        {
            throw new AgentException(
                AgentFailureReason.BackupMissing, $"{folder.Uri} was deleted during the restore. Pause the retention, and restore again.");
        }
    }

    private async Task<RestoreResult?> ImportAsync(Begin begin, string name, CancellationToken cancellationToken)
    {
        await using var snapshot = await repository.Store.OpenReadAsync(name, cancellationToken);
        using var call = begin(name, parent: null);
        await call.SendSnapshotAsync(new() { Format = RestoreStart.Types.Format.Etcd, SnapshotBytes = snapshot.Length }, snapshot);
        return ToResult(repository.Store.GetUri(name), await call.CompleteAsync(), highest: null);
    }

    /// <exception cref="AgentException">
    /// A newer backup requires another key or agent version. Only damaged backups may be skipped.
    /// </exception>
    private static List<UnreadableBackup> FindSkipped(StoredBackup selected, IEnumerable<UnreadableBackup> unreadable)
    {
        // Compare whole seconds, because many stores truncate modification times.
        var skipped = unreadable.Where(backup => backup.StoredAt.ToUnixTimeSeconds() >= selected.Manifest.StartedAt.ToUnixTimeSeconds())
            .ToList();
        return skipped.Find(static backup => !backup.Failure.IsDamage) is { Failure: var failure }
            ? throw new AgentException(failure.Reason, failure.Message)
            : skipped;
    }

    private static string DescribeFallback(AgentFailure damage) => $"The restore started from an older backup. {damage.ToWarning()}";

    private static HistoryAncestor DescribeParent(ClusterLocation folder) => new()
    {
        ClusterId = ulong.TryParse(folder.GetIdOfMembers(), NumberStyles.HexNumber, null, out var id) ? id : 0,
        Location = $"{folder}",
    };

    /// <summary>The search for a time has proved that the state was still current then.</summary>
    private DateTimeOffset? GetTimeOf(StatePosition state, ReplayPlan plan) => task.Origin switch
    {
        RestoreOrigin.NewestBackup newest when plan.Candidates is not null => newest.Target.Time,
        RestoreOrigin.NamedBackup named when plan.Candidates is not null => named.Target?.Time,
        _ => plan.GetTimeOf(state),
    };

    /// <param name="highest">The highest revision in the backups with the cluster's name, or null if the data is not a backup.</param>
    private RestoreResult? ToResult(string uri, InitializeFromResponse response, long? highest)
    {
        if (response.Restored is not { } position)
            return null;

        var shortfall = task.BumpRevision > 0 ? RevisionJump.DescribeShortfall(response.Revision, highest, DateTimeOffset.UtcNow) : null;
        if (shortfall is not null)
            logger.LogWarning("{Warning}", shortfall);
        return new(uri, (long)position.LogIndex, response.Revision) { OriginalRevision = position.Revision, BumpWarning = shortfall };
    }
}
