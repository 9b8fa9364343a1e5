// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Recovery;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Reports a restore or a migration in <c>status.bootstrap</c> and in two conditions.</summary>
internal static class BootstrapReport
{
    /// <summary>
    /// The minimum interval between progress updates. Each status update triggers a reconciliation, so reporting every new revision would
    /// cause a busy loop.
    /// </summary>
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan WarningDuration = TimeSpan.FromDays(1);

    public static BootstrapStatus? CreateStatus(ClusterView view)
    {
        var previous = view.Status.Bootstrap;
        if (view.Observation.Bootstrap.Progress?.Mirror is { } progress)
            return (previous ?? new()) with { Mirror = Mirror(view, previous?.Mirror, progress) };
        if (RestoreRule.FindJob(view)?.Result?.StartedEmpty == true)
            return (previous ?? new()) with { StartedEmpty = true };
        if (RestoreRule.FindJob(view)?.Result?.Restore is { } result)
        {
            return (previous ?? new()) with
            {
                Uri = result.Uri,
                LogIndex = result.LogIndex,
                Revision = result.Revision,
                StateAt = result.StateAt?.UtcDateTime,
                Warning = result.Warning,
                BumpWarning = result.BumpWarning,
            };
        }

        var isRestoring = RestoreSource.IsRequired(view.Desired.Cluster) && view.ClusterId is not null
            && view.FindSlot(0) is { AwaitsIdentity: true };
        // Keep the result of an earlier migration, because server-side apply cannot remove a nested object on Kubernetes 1.20.
        return isRestoring && previous is not { StartedAt: not null, Uri: null, StartedEmpty: null }
            ? new() { StartedAt = view.Now.UtcDateTime, Mirror = previous?.Mirror }
            : previous;
    }

    public static IEnumerable<(string Type, Finding Finding)> CreateConditions(ClusterView view, bool isSpecValid)
    {
        if (view.Desired.Cluster.Spec.Bootstrap is null && view.Status is { Bootstrap: null, Mirroring: null })
            yield break;
        var problem = FindProblem(view);
        yield return (ConditionTypes.Restoring, Restoring(view, problem, isSpecValid));
        yield return (ConditionTypes.BootstrapFailed, problem is null
            ? new(false, "NoFailure", "no failure has been reported")
            : new(true, problem.Reason, problem.Message));
    }

    /// <summary>No user has asked for an automatic restore, so the status must report it. Returns null for any other.</summary>
    public static Finding? WarnOfAutomaticRestore(ClusterView view) =>
        view is { Desired.Cluster.Spec.Bootstrap.Backup.Optional: true, Status.Bootstrap: { Uri: not null } result }
        && view.Status.Recovery?.Backup is null
        && view.Now.UtcDateTime - result.StartedAt < WarningDuration
            ? new(true, "RestoredAutomatically", Describe(view, result))
            : null;

    private static string Describe(ClusterView view, BootstrapStatus result) =>
        $"the data from {result.Uri} was {RestoreRule.DescribeResult(view, result.StateAt)}";

    private static AgentProblem? FindProblem(ClusterView view) =>
        (StartRule.FindObstacle(view) is { Kind: Obstacle.ExistingData } data ? new AgentProblem(data.Reason, data.Message) : null)
        ?? AuthorizationRule.FindMissingRole(view)
        ?? (RestoreSource.IsRequired(view.Desired.Cluster) ? RestoreRule.FindProblem(view) : null)
        ?? (view.Status.Mirroring == true ? MirrorRule.FindProblem(view) : null)
        ?? (view.Observation.Bootstrap.Progress?.Failure is { } failure ? AgentProblem.Of(failure) : null);

    private static Finding Restoring(ClusterView view, AgentProblem? problem, bool isSpecValid)
    {
        // An invalid spec does not stop a Job that has already started.
        if (!isSpecValid && !view.Bootstrapped && view.Status.Bootstrap?.StartedAt is null)
            return new(false, "Pending", $"see the {ConditionTypes.SpecValid} condition");
        if (!view.Bootstrapped || RestoreSource.IsRequired(view.Desired.Cluster))
            return problem is null ? Progress(view) : new(false, "Failed", $"see the {ConditionTypes.BootstrapFailed} condition");
        return view.Status switch
        {
            { Mirroring: true } => new(true, "Mirroring", MirrorRule.Describe(view)),
            { Recovery: { Backup: not null, State: not (RecoveryStates.Rebuilding or RecoveryStates.Done) } } =>
                new(false, "Pending", $"see the {ConditionTypes.RecoveryProposed} condition"),
            { Bootstrap: { Warning: { } warning } result } =>
                new(false, "CompletedFromOlderBackup", $"{Describe(view, result)}. {warning} {result.BumpWarning}".TrimEnd()),
            { Bootstrap: { BumpWarning: { } warning } result } =>
                new(false, "CompletedWithSmallBump", $"{Describe(view, result)}. {warning}"),
            { Bootstrap: { Uri: not null } result } => new(false, "Completed", Describe(view, result)),
            { Bootstrap.StartedEmpty: true } => new(false, "StartedEmpty", "the store had no backup of this cluster"),
            { Bootstrap.StartedAt: not null, Recovery: null } when view.Desired.Cluster.Spec.Bootstrap?.Backup?.Optional == true =>
                new(false, "Completed", "the result of the restore Job was lost, so the cluster may have started empty; check its keys"),
            { Bootstrap.StartedAt: not null } => new(false, "Completed", "the data was restored"),
            { Bootstrap.Mirror.Phase: nameof(MirrorState.Completed) } => new(false, "Completed", "the data was copied from etcd"),
            { Mirroring: false } => new(false, "Canceled", "the migration ended before the cutover, so the data may be incomplete"),
            _ => new(false, "Ignored", "the cluster already had data; spec.bootstrap applies only to a new RaftCluster with new volumes"),
        };
    }

    private static Finding Progress(ClusterView view) => view.Observation.Bootstrap.Progress?.Restore switch
    {
        { Entries: > 0 } => new(true, "Running", "replaying the archived log"),
        { TotalBytes: > 0 } sent => new(true, "Running", $"{sent.Bytes * 20 / sent.TotalBytes * 5} % of the snapshot has been transferred"),
        _ => new(true, "Running", "the first member is being initialized"),
    };

    private static BootstrapMirrorStatus Mirror(ClusterView view, BootstrapMirrorStatus? previous, MirrorProgress progress)
    {
        var phase = progress.State.ToString();
        if (previous?.Phase == phase && view.Now.UtcDateTime - previous.UpdatedAt < ProgressInterval)
            return previous;
        return new BootstrapMirrorStatus
        {
            Phase = phase,
            SourceRevision = progress.SourceRevision,
            AppliedRevision = progress.AppliedRevision,
            Lag = Math.Max(0, progress.SourceRevision - progress.AppliedRevision),
            SplitRevisions = Math.Max(progress.SplitRevisions, previous?.SplitRevisions ?? 0),
            UsersWithoutPassword = progress.UsersWithoutPassword is [_, ..] users ? [.. users] : previous?.UsersWithoutPassword,
            UpdatedAt = view.Now.UtcDateTime,
        };
    }
}
