// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <summary>Records the progress of the archiver and derives the Archiving condition.</summary>
internal static class ArchiveReport
{
    public const string Gap = "ArchiveGap";
    public const string Lagging = "ArchiveLagging";

    /// <summary>The minimum interval between reports. Each report changes the status and thereby triggers a reconciliation.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>The threshold of the RaftArchiveLagging alert.</summary>
    private const int LagSecondsMax = 300;

    public static bool IsDue(RaftBackupScheduleStatus status, DateTime now) =>
        status.Archive is null || now >= status.Archive.ObservedAt + Interval;

    public static RaftBackupScheduleStatus Update(ScheduleView view, RaftBackupScheduleStatus status)
    {
        if (!view.Spec.Archiving.Enabled)
            return status with { Archive = null, Recoverable = null };
        if (view.Location is null || view.IsParked)
            return status with { Archive = null };
        // The running archiver still belongs to the previous cluster.
        if (status.ClusterId != view.ClusterId)
            return status with { Archive = new() { State = nameof(ArchiverState.Starting), ObservedAt = view.Now }, Recoverable = null };
        if (!IsDue(status, view.Now))
            return status;
        return status with
        {
            Archive = Read(view, status.Archive ?? new LogArchiveStatus { ObservedAt = view.Now }),
            Recoverable = view.ArchiverStatus?.Archive is { RecoverableTo: { } to } progress
                ? new RecoverableRangeStatus { From = progress.RecoverableFrom?.UtcDateTime, To = to.UtcDateTime }
                : status.Recoverable,
        };
    }

    public static Finding? Describe(ScheduleView view, LogArchiveStatus? archive) => archive switch
    {
        _ when !view.Spec.Archiving.Enabled || view.IsParked => null,
        null => new(false, "ClusterNotReady", $"waiting for RaftCluster {view.Spec.ClusterRef.Name}"),
        { Message: { } problem } => new(false, archive.State, problem),
        { State: nameof(ArchiverState.Gap) } =>
            new(false, Gap, $"the log after index {archive.Index} was compacted before it was archived; waiting for a full backup"),
        { State: nameof(ArchiverState.AwaitingBackup) } => new(false, archive.State, "waiting for the first full backup"),
        { LagSeconds: > LagSecondsMax } => new(false, Lagging, $"the archive is more than {LagSecondsMax} seconds behind the cluster"),
        { State: nameof(ArchiverState.Archiving) } => new(true, archive.State, "the archive is keeping up with the log"),
        _ => new(null, archive.State, "the archiver is starting"),
    };

    private static LogArchiveStatus Read(ScheduleView view, LogArchiveStatus previous)
    {
        // Reduce the lag only if the archiver is healthy. Otherwise, each restart of a failing archiver would reset the alert.
        var archive = previous with
        {
            State = nameof(ArchiverState.Starting),
            Message = null,
            LagSeconds = previous.LagSeconds + (long)(view.Now - previous.ObservedAt).TotalSeconds,
            ObservedAt = view.Now,
        };
        var problem = FindProblem(view);
        if (view.ArchiverStatus?.Archive is { State: not ArchiverState.Starting } progress)
        {
            archive = archive with
            {
                State = progress.State.ToString(),
                Since = progress.Since.UtcDateTime,
                Index = progress.Index,
                LagSeconds = problem is null && progress.State == ArchiverState.Archiving ? (long)progress.LagSeconds : archive.LagSeconds,
                BackupIndex = progress.BackupIndex,
                BytesSinceBackup = progress.BytesSinceBackup,
                Rival = progress.Rival,
            };
        }

        return problem is null ? archive : archive with { State = problem.Reason, Message = problem.Message };
    }

    private static AgentProblem? FindProblem(ScheduleView view) => view switch
    {
        { ArchiverStatus: { } status } => status.Failure is null ? null : AgentProblem.Of(status.Failure),
        { Archiver.StartProblem: { } problem } => problem,
        { Archiver.PodIp: not null } => new(
            "ArchiverUnreachable", $"{view.Archiver.Name} does not respond on port {AgentProtocol.StatusPort}; check the network policies"),
        _ => view.FindStoreProblem(view.Spec.StoreRef.Name) ?? new("ArchiverNotRunning", "the archiver has no running pod"),
    };
}
