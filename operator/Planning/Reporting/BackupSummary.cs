// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Reporting;

/// <summary>The state of a cluster's backups, for its status and its metrics.</summary>
internal sealed record BackupSummary(ClusterBackupStatus Status)
{
    /// <summary>The shortest interval of all schedules, 0 if none is valid, or null if the cluster has no schedule.</summary>
    public long? IntervalSeconds { get; private init; }

    /// <summary>The highest lag of all archives, or null without log archiving.</summary>
    public long? LagSeconds { get; private init; }

    public int Damaged { get; private init; }

    private Finding? Archiving { get; init; }

    /// <summary>Returns null if no backup or schedule refers to the cluster.</summary>
    public static BackupSummary? Create(ClusterBackups resources, string? clusterId)
    {
        if (resources is { Backups: [], Schedules: [] })
            return null;
        // The backups of an earlier cluster ID do not protect the current data.
        var current = resources.Backups.Where(backup => backup.Status.Position?.ClusterId == clusterId).ToList();
        var usable = current.FindAll(backup => backup.IsUsable());
        var archives = resources.Schedules.Where(schedule => schedule.Spec.Archiving.Enabled).Select(schedule => schedule.Status).ToList();
        return new BackupSummary(new ClusterBackupStatus
        {
            LastCompletedAt = usable.Max(backup => backup.Status.CompletedAt),
            LastVerifiedAt = usable.Max(backup => backup.VerifiedAt()),
            Recoverable = archives.Where(status => status.ClusterId == clusterId).MaxBy(status => status.Recoverable?.To)?.Recoverable,
        })
        {
            IntervalSeconds = resources.Schedules is [] ? null : resources.Schedules.Min(schedule => schedule.Status.IntervalSeconds) ?? 0,
            LagSeconds = archives is [] ? null : archives.Max(status => status.Archive?.LagSeconds ?? 0),
            Damaged = current.Count(backup => backup.HasFoundDamage()),
            Archiving = archives.Select(status => Finding.Read(status.Conditions, BackupConditionTypes.Archiving)).OfType<Finding>()
                .MinBy(finding => finding.Status == true),
        };
    }

    /// <summary>Returns what the stores have archived before the cluster's recoveries, or null if there is nothing.</summary>
    public static List<RecoverableRangeStatus>? FindFormerRanges(ClusterView view) =>
        view.Observation.Backups.Stores.SelectMany(store => store.Status.Clusters ?? [])
            .Where(stored => stored.Namespace == view.Desired.Names.Namespace)
            .Where(stored => view.Status.FormerClusterIds?.Contains(stored.ClusterId) == true)
            .Select(stored => stored.Recoverable).OfType<RecoverableRangeStatus>().Distinct().OrderBy(range => range.From).ToList()
            is { Count: > 0 } ranges ? ranges : null;

    public IEnumerable<ClusterCondition> CreateConditions(RaftCluster cluster, DateTime now)
    {
        var (previous, generation) = (cluster.Status?.Conditions, cluster.Metadata.Generation);
        if (IntervalSeconds is { } interval)
            yield return BackedUp(interval, now).ToCondition(BackupConditionTypes.BackedUp, previous, generation, now);
        if (Archiving is not null)
            yield return Archiving.ToCondition(BackupConditionTypes.Archiving, previous, generation, now);
    }

    private Finding BackedUp(long intervalSeconds, DateTime now) => Status.LastCompletedAt switch
    {
        null => new(false, "NoBackup", "the cluster has no usable backup"),
        { } last when now > last.AddSeconds(2 * intervalSeconds) =>
            new(false, "BackupStale", $"the newest backup was completed at {last:u}, more than two intervals ago"),
        { } last => new(true, "BackupRecent", $"the newest backup was completed at {last:u}"),
    };
}
