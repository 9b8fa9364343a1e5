// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups.Full;
using Raft.Operator.Planning.Backups.Jobs;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <param name="backups">All backups that refer to the cluster.</param>
internal sealed class ScheduleView(RaftBackupSchedule schedule, IEnumerable<RaftBackup> backups, JobObservation observed)
    : JobOwnerView<RaftBackupScheduleStatus>(schedule, schedule.Status, observed)
{
    private int? _historyNumber;

    public RaftBackupScheduleSpec Spec { get; } = schedule.Spec;

    public RaftCluster? Cluster { get; init; }

    /// <summary>The schedule's time zone, or null if it is unknown. The caller provides it, because the lookup reads files.</summary>
    public TimeZoneInfo? Zone { get; init; }

    public AgentDeploymentView? Archiver { get; init; }

    /// <summary>
    /// The archiver's status, or null if the archiver did not respond or if no report is due; see <see cref="ArchiveReport.IsDue"/>.
    /// </summary>
    public AgentStatus? ArchiverStatus { get; init; }

    /// <summary>
    /// The stores from which clusters are being restored. Evaluated only when retention is due, because it deserializes every cached
    /// cluster of the namespace.
    /// </summary>
    public required Lazy<HashSet<string>> StoresInUseByRestores { get; init; }

    public override TimeSpan Deadline => TimeSpan.FromSeconds(Spec.DeadlineSeconds);

    /// <summary>The backups that this schedule has created, oldest first, including those of earlier cluster IDs.</summary>
    public IReadOnlyList<RaftBackup> Created => field ??=
    [
        .. backups.Where(backup => backup.GetAnnotation(BackupAnnotations.Schedule) == Owner.Name() && backup.DeletionTimestamp() is null)
            .OrderBy(backup => new[] { backup.CreationTimestamp(), backup.FinishedAt() }.Min()) // a restored namespace has new timestamps
            .ThenBy(backup => backup.FinishedAt()),
    ];

    /// <summary>The backups for the current history and store, oldest first. Backups that have not finished are included.</summary>
    public IReadOnlyList<RaftBackup> Current => field ??=
    [
        .. Created.Where(backup => backup.Spec.StoreRef == Spec.StoreRef
            && (backup.FinishedAt() is null
                || (FindFolder(backup) is { } folder && (backup.Status.CompletedAt is null || folder.GetNumber() == HistoryNumber)))),
    ];

    /// <summary>The number of the history's folder. The agent moves on to another one if the volumes were copied or rewound.</summary>
    public int HistoryNumber => _historyNumber ??= Created
        .Where(backup => backup.Spec.StoreRef == Spec.StoreRef && backup.Status.CompletedAt is not null)
        .Select(FindFolder)
        .LastOrDefault(folder => folder is not null)?.GetNumber() ?? 1;

    public RaftBackup? Unfinished => Current.FirstOrDefault(backup => backup.FinishedAt() is null);

    public RaftBackup? LastUsable => Current.LastOrDefault(backup => backup.IsUsable());

    public RaftBackup? LastVerified => Current.Where(backup => backup.VerifiedAt() is not null).MaxBy(backup => backup.VerifiedAt());

    /// <summary>
    /// The cluster's location in the store, or null if the cluster does not exist, is being deleted or has not been bootstrapped.
    /// </summary>
    public ClusterLocation? Location => Cluster is { Metadata.DeletionTimestamp: null, Status: { Bootstrapped: true, ClusterId: { } id } }
        ? new ClusterLocation(Cluster.Namespace(), Cluster.Name(), id)
        : null;

    public bool IsParked => HibernationReport.IsReported(Cluster);

    /// <summary>The last known cluster ID. It outlives the cluster, so that users can still see the recoverable range.</summary>
    public string? ClusterId => Location?.ClusterId ?? Status.ClusterId;

    public IEnumerable<string> StoreNames { get; } = StoreReferences.Of(schedule);

    public Timetable? Times => field ??= Zone is null ? null : Timetable.TryParse(Spec.Schedule, Zone, Now);

    public DateTime? LastScheduledAt => Created.Select(ScheduledAt).Append(Status.LastScheduledAt).Max();

    /// <summary>The reason why the schedule starts no new work, or null if it is active.</summary>
    public AgentProblem? Obstacle => this switch
    {
        { Zone: null } => new("InvalidSpec", $"spec.timeZone is unknown: expected a name such as Europe/Berlin, got '{Spec.TimeZone}'"),
        { Times: null } =>
            new("InvalidSpec", $"spec.schedule is invalid: expected an expression such as '0 * * * *', got '{Spec.Schedule}'"),
        { Spec.Suspend: true } => new("Suspended", "spec.suspend is true"),
        { Cluster: null } => new("ClusterNotFound", $"RaftCluster {Spec.ClusterRef.Name} does not exist"),
        { IsParked: true } => new(Phases.Hibernated, $"RaftCluster {Spec.ClusterRef.Name} is parked"),
        { Location: null } => new("ClusterNotReady", $"RaftCluster {Spec.ClusterRef.Name} is being created or deleted"),
        _ => VerifyRule.FindSpecProblem(Spec.Verification) ?? FindStoreProblem(Spec.StoreRef.Name),
    };

    /// <summary>Returns null unless the backup belongs to the current cluster ID.</summary>
    private ClusterLocation? FindFolder(RaftBackup backup) => BackupLocation.TryParse(backup.Status.Path)?.Cluster is { } folder
        && (folder.Namespace, folder.GetIdOfMembers()) == (Owner.Namespace(), ClusterId)
            ? folder
            : null;

    /// <summary>
    /// Returns the time at which a backup was due. Ignores future times, because one wrong annotation would otherwise stop the schedule.
    /// </summary>
    private DateTime? ScheduledAt(RaftBackup backup) =>
        DateTimeOffset.TryParse(backup.GetAnnotation(BackupAnnotations.ScheduledAt), CultureInfo.InvariantCulture, out var time)
        && time.UtcDateTime <= Now
            ? time.UtcDateTime
            : null;
}
