// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Recovery;

/// <summary>
/// Keeps a manifest, such as one that Git applies again, from starting a cluster whose standby has taken over. The evidence is in the
/// namespace: the <see cref="SourceRecord"/> of a promoted cluster, or the <see cref="FreezeRecord"/> of its source.
/// </summary>
internal static class SuccessionRule
{
    public static Step? Block(ClusterView view) => FindObstacle(view) is { } succession
        ? new Step.Wait(succession.DescribeBlock(view), RequeueIntervals.Medium)
        : null;

    /// <summary>Returns why the cluster must not start. A running cluster has no such obstacle, so that its pods can restart.</summary>
    public static Succession? FindObstacle(ClusterView view)
    {
        var isStarting = view.Bootstrapped
            ? view.StatefulSetReplicas == 0 && (view.Progress.WasParked || view.Observation.StatefulSet is not null)
            : view.Slots.All(slot => slot.Identity is null);
        return isStarting && !view.IsParked && FindLatest(view, view.Observation.Freeze) is { } latest && !StartsWithoutWrites(view)
            ? latest
            : null;
    }

    /// <summary>Returns the promoted cluster that has replaced this one, or null.</summary>
    public static Succession? FindSuccessor(ClusterView view) => FindLatest(view, freeze: null);

    /// <summary>Returns the source that this cluster follows or has replaced, as its volumes have recorded it.</summary>
    public static SourceRecord? FindSource(ClusterView view) =>
        StandbyRecordRule.FindVolumes(view).Select(volume => volume.Source).OfType<SourceRecord>().MaxBy(record => record.PromotedAt);

    /// <summary>Brings both records up to date. Only a quorum knows the state.</summary>
    public static Step? Record(ClusterView view) => StandbyRecordRule.FindCurrentReport(view) is { } report
        ? view.Deferred.FirstDue([RecordFreeze(view, report.Standby?.Status), .. RecordSource(view)])
        : null;

    private static Succession? FindLatest(ClusterView view, FreezeRecord? freeze)
    {
        var successions = view.Observation.Promoted.Where(other => IsThisCluster(view, other.Source))
            .Select(other => new Succession(other.Name, other.Source.PromotedAt!.Value, other.Source.WasForced)).ToList();
        if (freeze is not null)
            successions.Add(new(Successor: null, freeze.CreatedAt));
        if (successions.Count == 0)
            return null;

        // A failback supersedes the earlier evidence, and so does a user's approval.
        var approval = SourceRecord.ParseTime(view.Desired.Cluster.GetAnnotation(Labels.ApproveStart));
        var promotion = view.Standby?.Source?.PromotedAt ?? FindSource(view)?.PromotedAt;
        var open = successions.Where(one => !(one.At <= promotion || (one.At <= approval && approval <= view.Now)))
            .OrderBy(one => one.At).ToList();
        return open is [.., var latest] ? (open.FindLast(one => one.Successor is not null) ?? latest) with { At = latest.At } : null;
    }

    private static bool IsThisCluster(ClusterView view, SourceRecord source) => source.Name == view.Desired.Names.Cluster
        || source.ClusterId == view.ClusterId || view.Observation.Volumes.Any(volume => volume.ClusterId == source.ClusterId);

    /// <summary>Whether the cluster will be a standby or frozen. <c>spec.bootstrap.follow</c> has no effect on existing data.</summary>
    private static bool StartsWithoutWrites(ClusterView view)
    {
        if (view.Bootstrapped)
            return view.Status.Standby.RejectsWrites();
        var hasRetainedData = view.ClusterId is null && StandbyRecordRule.FindVolumes(view).Count > 0;
        return hasRetainedData ? StandbyRecordRule.RejectedWrites(view) : view.Desired.Cluster.Spec.Bootstrap?.Follow is not null;
    }

    /// <summary>The record of an earlier cluster with this name remains while this one is a standby, which may be deleted again.</summary>
    private static Step? RecordFreeze(ClusterView view, FollowStatus? status) => (status, view.Observation.Freeze) switch
    {
        ({ Phase: StandbyPhases.Frozen }, null) => new StandbyStep.RecordFreeze("recording that the cluster is frozen", new V1Secret
        {
            ApiVersion = V1Secret.KubeApiVersion,
            Kind = V1Secret.KubeKind,
            Metadata = new()
            {
                Name = view.Desired.Names.FreezeRecord,
                NamespaceProperty = view.Desired.Names.Namespace,
                Labels = new Dictionary<string, string> { [Labels.Cluster] = view.Desired.Names.Cluster },
                Annotations = new Dictionary<string, string>(Labels.Unpruned),
            },
        }),
        (_, { } freeze) when !status.RejectsWrites() => new StandbyStep.ForgetFreeze("the cluster accepts writes", freeze.Uid),
        _ => null,
    };

    private static IEnumerable<Step> RecordSource(ClusterView view) =>
        from volume in view.Standby is null ? [] : StandbyRecordRule.FindVolumes(view)
        let record = DescribeSource(view)
        where record is not null && !volume.Terminating && volume.Source != record
        select new Step.UpdateClaimMetadata(
            $"recording on {volume.Name} which cluster it {(record.PromotedAt is null ? "follows" : "has replaced")}",
            volume.Name, volume.Uid, new([], new() { [Labels.Source] = record.ToString() }));

    private static SourceRecord? DescribeSource(ClusterView view)
    {
        // A frozen cluster has been replaced itself, so its own promotion must not become new evidence. A failback ends that evidence.
        var (recorded, standby) = (FindSource(view), view.Standby!);
        if (standby.Status.Phase == StandbyPhases.Frozen)
            return recorded is not null && FindSuccessor(view)?.Successor == recorded.Name ? recorded with { PromotedAt = null } : recorded;
        if (recorded?.PromotedAt is not null || standby.Source is not { } source)
            return recorded;

        // The endpoints may be removed or wrong by the time of a forced promotion, so they count only while the standby follows them.
        var endpoints = standby.Status.SourceIsEtcd ? null : view.Desired.Cluster.Spec.Bootstrap?.Follow?.Endpoints;
        var isCurrent = recorded is null
            ? StandbyRecordRule.HasFollowedSource(view)
            : endpoints is not null && standby.Status is { Phase: StandbyPhases.Following, SourceResponds: true };
        var name = isCurrent ? endpoints?.Select(view.Desired.Names.FindCluster).FirstOrDefault(one => one is not null) : recorded?.Name;

        // The source's volumes will be deleted, and with them the records of the clusters that it has replaced.
        var earlier = view.Observation.Promoted.Where(other => other.Name == name && other.Source.Name != view.Desired.Names.Cluster)
            .Select(other => $"{other.Source}").Union(recorded?.Earlier?.Split(',') ?? []).Order(StringComparer.Ordinal);
        return source with { Name = name ?? "", Earlier = string.Join(',', earlier) is [_, ..] list ? list : null };
    }
}
