// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups.Jobs;

namespace Raft.Operator.Planning.Backups.Stores;

/// <summary>Probes and lists a store when its spec changes, on request, before a cluster forms, after backups, and daily.</summary>
internal sealed class ProbeRule() : JobRule<BackupStoreView, RaftBackupStoreStatus>(Name)
{
    public const string Name = "probe";

    /// <summary>The answers must fit into the Job's result. Further clusters get the next probe.</summary>
    private const int NewClustersMax = 20;

    /// <summary>Ends the trigger of a Job that lists only the store's namespace.</summary>
    private const string ShortSuffix = "/new-clusters";

    public static readonly TimeSpan Interval = TimeSpan.FromDays(1);

    /// <summary>Limits the cost of listing a store that receives frequent backups.</summary>
    private static readonly TimeSpan ListingInterval = TimeSpan.FromHours(1);

    /// <summary>The time from the short probe for a new cluster to a full one, in which that cluster can form.</summary>
    private static readonly TimeSpan CompletionDelay = TimeSpan.FromMinutes(2);

    public override TimeSpan RetryDelayMax => TimeSpan.FromMinutes(5);

    public override IEnumerable<DueJob> FindDue(BackupStoreView view)
    {
        var isCurrent = view.Status.ProbeTrigger == view.Trigger && view.Now < NextProbe(view.Owner.Name(), view.Backups, view.Status);
        if ((isCurrent && !IsAwaited(view)) || view.FindStore(view.Owner.Name()) is not { } store)
            yield break;

        // Clusters that keep waiting get a new answer before each full probe.
        var isShort = IsAwaited(view) || (view.NewClusters.Count > 0 && view.Status.Partial != true);
        var asked = view.NewClusters.OrderBy(cluster => HasAnswer(view, cluster)).Take(NewClustersMax)
            .ToDictionary(cluster => cluster.Uid(), cluster => cluster.Name());
        var task = new ProbeTask(AgentMounts.Store(store), store.Namespace()) { NewClusters = isShort ? asked : null };
        var trigger = isShort ? view.Trigger + ShortSuffix : view.Trigger;
        yield return new DueJob(store.Name(), trigger, name => new AgentWorkload(store, name, task) { Store = store });
    }

    public static bool HasCurrentTrigger(BackupStoreView view, string? trigger) =>
        trigger == view.Trigger || trigger == view.Trigger + ShortSuffix;

    public static DateTime? NextProbe(string store, IEnumerable<RaftBackup> backups, RaftBackupStoreStatus status)
    {
        if (status.Partial == true)
            return status.ProbedAt + CompletionDelay;

        var unlisted = backups.Where(backup => backup.Status.Store == store && backup.Status.CompletedAt > status.ProbedAt)
            .Select(backup => BackupLocation.TryParse(backup.Status.Path)?.Cluster.ClusterId).ToList();
        var hasNewCluster = status is { Clusters: { } listed, OmittedClusters: null }
            && unlisted.Except(listed.Select(each => each.ClusterId)).Any();
        return status.ProbedAt + (hasNewCluster ? TimeSpan.Zero : unlisted.Count > 0 ? ListingInterval : Interval);
    }

    /// <summary>A full probe gives way to a new cluster.</summary>
    public override bool IsObsolete(BackupStoreView view, ActiveJobStatus job) =>
        !HasCurrentTrigger(view, job.Trigger) || (job.Trigger == view.Trigger && IsAwaited(view));

    public override BackupPlan<RaftBackupStoreStatus> OnSucceeded(
        BackupStoreView view, RaftBackupStoreStatus status, ActiveJobStatus job, AgentResult result)
    {
        var isShort = job.Trigger != view.Trigger;
        var kept = isShort ? status.Clusters?.Where(cluster => cluster.Namespace != view.Owner.Namespace()) : null;
        var omitted = Math.Max(result.Contents?.Omitted ?? 0, isShort ? status.OmittedClusters ?? 0 : 0);
        return new(status with
        {
            ProbedAt = job.StartedAt, // the list may lack a backup that completed while the Job ran
            ProbeTrigger = view.Trigger,
            Clusters = result.Contents?.Clusters.Select(ToStatus).UnionBy(kept ?? [], GetFolder).ToList(),
            Partial = isShort ? true : null,
            OmittedClusters = omitted > 0 ? omitted : null,
            NewClusters = ListAnswers(view, result.Contents?.HasBackups) is [_, ..] answers ? answers : null,
        });

        static string GetFolder(StoredClusterStatus cluster) => $"{cluster.Namespace}/{cluster.Name}/{cluster.ClusterId}";
    }

    public override BackupPlan<RaftBackupStoreStatus> OnFailed(
        BackupStoreView view, RaftBackupStoreStatus status, FailedJobStatus failure) =>
        (status with { ProbeTrigger = null }).ToPlan().WithWarning("ProbeFailed", $"{failure.Reason}: {failure.Message}");

    /// <summary>Whether a cluster cannot form before the next probe.</summary>
    private static bool IsAwaited(BackupStoreView view) =>
        view.NewClusters.Any(cluster => view.Status.ProbeTrigger != view.Trigger || !HasAnswer(view, cluster));

    private static bool HasAnswer(BackupStoreView view, RaftCluster cluster) =>
        view.Status.NewClusters?.Any(answer => answer.Uid == cluster.Uid()) == true;

    /// <summary>An earlier answer stays only while its cluster waits, and while the spec names the same store.</summary>
    private static List<NewClusterStatus> ListAnswers(BackupStoreView view, IReadOnlyDictionary<string, bool>? found)
    {
        var latest = found?.Select(answer => new NewClusterStatus { Uid = answer.Key, HasBackups = answer.Value }) ?? [];
        var earlier = view.Status.ProbeTrigger == view.Trigger ? view.Status.NewClusters ?? [] : [];
        var waiting = earlier.IntersectBy(view.NewClusters.Select(cluster => cluster.Uid()), answer => answer.Uid);
        return [.. latest.UnionBy(waiting, answer => answer.Uid)];
    }

    private static RecoverableRangeStatus ToStatus(RestorablePeriod period) =>
        new() { From = period.From.UtcDateTime, To = period.To.UtcDateTime };

    private static StoredClusterStatus ToStatus(StoredCluster stored) => new()
    {
        Namespace = stored.Cluster.Namespace,
        Name = stored.Cluster.Name,
        ClusterId = stored.Cluster.ClusterId,
        Backups = stored.Backups,
        FirstBackupAt = stored.First.UtcDateTime,
        LastBackupAt = stored.Last.UtcDateTime,
        StoredBytes = stored.Bytes,
        Keys = stored.Keys,
        Revision = stored.Revision,
        Recoverable = stored is { From: { } from, To: { } to } ? new() { From = from.UtcDateTime, To = to.UtcDateTime } : null,
        Ranges = stored.Outline is { Periods.Count: > 1 } outline ? [.. outline.Periods.Select(ToStatus)] : null,
        Parent = stored.Outline?.Parent,
        ForkAt = stored.Outline?.ForkAt?.UtcDateTime,
        Latest = stored.Outline?.IsLatest == true ? true : null,
        Problem = stored.Problem?.ToString(),
    };
}
