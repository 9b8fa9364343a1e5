// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Agents;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups;
using Raft.Operator.Planning.Backups.Full;
using Raft.Operator.Planning.Backups.Jobs;
using Raft.Operator.Planning.Backups.Rollbacks;
using Raft.Operator.Planning.Backups.Schedules;
using Raft.Operator.Planning.Backups.Stores;

namespace Raft.Operator.Effects.Backups;

/// <summary>Collects the inputs of the backup planners. A resource without an active Job causes no API request.</summary>
internal sealed class BackupObserver(
    CacheService cacheService, BackupCaches caches, AgentObserver agents, AgentStatusReader statusReader, AgentSettings settings,
    TimeProvider time)
{
    public async Task<BackupStoreView> ObserveAsync(RaftBackupStore store, CancellationToken cancellationToken) =>
        new(store, await ObserveJobsAsync(store, store.Status, [], cancellationToken).ConfigureAwait(false))
        {
            Backups = caches.ListNamespace<RaftBackup>(store.Metadata.NamespaceProperty),
            NewClusters = caches.ListNewClusters(ObjectKey.Of(store)),
        };

    public async Task<BackupView> ObserveAsync(RaftBackup backup, CancellationToken cancellationToken) =>
        new(backup, await ObserveJobsAsync(backup, backup.Status, StoreReferences.Of(backup), cancellationToken).ConfigureAwait(false))
        {
            Cluster = caches.Find<RaftCluster>(backup.Namespace(), backup.Spec.ClusterRef.Name),
            Schedule = caches.Find<RaftBackupSchedule>(backup.Namespace(), backup.GetAnnotation(BackupAnnotations.Schedule)),
        };

    public async Task<ScheduleView> ObserveAsync(RaftBackupSchedule schedule, CancellationToken cancellationToken)
    {
        var jobs = await ObserveJobsAsync(schedule, schedule.Status, StoreReferences.Of(schedule), cancellationToken).ConfigureAwait(false);
        var cluster = new ObjectKey(schedule.Namespace(), schedule.Spec.ClusterRef.Name);
        var archiver = agents.ListDeployments(schedule).FirstOrDefault();
        return new ScheduleView(schedule, caches.OfCluster(cluster).Backups, jobs)
        {
            Cluster = caches.Find<RaftCluster>(cluster.Namespace, cluster.Name),
            StoresInUseByRestores = new(() => FindStoresInUseByRestores(cluster.Namespace, jobs.Now)),
            Zone = FindZone(schedule.Spec.TimeZone),
            Archiver = archiver,
            ArchiverStatus = ArchiveReport.IsDue(schedule.Status, jobs.Now)
                ? await statusReader.ReadAsync(archiver?.PodIp, cancellationToken).ConfigureAwait(false)
                : null,
        };
    }

    public async Task<RollbackView> ObserveAsync(RaftRollback rollback, CancellationToken cancellationToken)
    {
        var jobs = await ObserveJobsAsync(rollback, rollback.Status, [], cancellationToken).ConfigureAwait(false);
        var cluster = new ObjectKey(rollback.Namespace(), rollback.Spec.ClusterRef.Name);
        var backups = caches.OfCluster(cluster);
        return new RollbackView(rollback, backups, jobs with { Stores = backups.Stores })
        {
            Cluster = caches.Find<RaftCluster>(cluster.Namespace, cluster.Name),
            Report = RollbackStatus.IsProgressDue(rollback.Status, jobs.Now)
                ? (await statusReader.ReadAsync(jobs.ActiveJob?.PodIp, cancellationToken).ConfigureAwait(false))?.Rollback
                : null,
        };
    }

    /// <summary>Looks up a time zone. The default zone is available even if the image has no time zone database.</summary>
    private static TimeZoneInfo? FindZone(string name) =>
        TimeZoneInfo.TryFindSystemTimeZoneById(name == "Etc/UTC" ? "UTC" : name, out var zone) ? zone : null;

    private HashSet<string> FindStoresInUseByRestores(string @namespace, DateTime now) =>
    [
        .. ActiveRestores.FindStores(caches.ListNamespace<RaftCluster>(@namespace), name => caches.Find<RaftBackup>(@namespace, name), now),
        .. caches.ListNamespace<RaftRollback>(@namespace).Select(rollback => rollback.Status.Jobs?.Active?.Store).OfType<string>(),
    ];

    private async Task<JobObservation> ObserveJobsAsync(
        IKubernetesObject<V1ObjectMeta> owner, JobOwnerStatus status, IEnumerable<string> stores, CancellationToken cancellationToken)
    {
        await cacheService.Synchronized.WaitAsync(cancellationToken).ConfigureAwait(false);
        var wholeSeconds = DateTime.UnixEpoch.AddSeconds(time.GetUtcNow().ToUnixTimeSeconds());
        return new JobObservation(settings.Image!, wholeSeconds)
        {
            ActiveJob = status.Jobs?.Active is { } active
                ? await agents.FindJobAsync(owner, active.Name, cancellationToken).ConfigureAwait(false)
                : null,
            OwnedJobs = [.. agents.ListJobs(owner)],
            Stores = [.. stores.Select(name => caches.Find<RaftBackupStore>(owner.Namespace(), name)).OfType<RaftBackupStore>()],
        };
    }
}
