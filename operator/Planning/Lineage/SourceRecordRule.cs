// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Lineage;

/// <summary>Writes the records from which a <see cref="Succession"/> is derived.</summary>
internal static class SourceRecordRule
{
    /// <summary>Only a quorum knows the state.</summary>
    public static Step? Decide(ClusterView view) => RetainedVolumes.FindCurrentReport(view) is { } report
        ? view.Deferred.FirstDue([RecordFreeze(view, report.Standby?.Status), .. RecordSource(view), .. MarkReplaced(view)])
        : null;

    private static Step? RecordFreeze(ClusterView view, FollowStatus? status)
    {
        if (view.Observation.Freeze is not { } freeze)
            return status?.Phase == StandbyPhases.Frozen ? CreateFreezeRecord(view) : null;

        // The record remains for a standby, which may be deleted again, and for a stale copy that another tool has started.
        var hasEnded = RetainedVolumes.WasFrozen(view, freeze) || Succession.IsSuperseded(view, freeze.CreatedAt);
        return hasEnded && !status.RejectsWrites() ? new StandbyStep.ForgetFreeze("the cluster accepts writes", freeze.Uid) : null;
    }

    private static StandbyStep.RecordFreeze CreateFreezeRecord(ClusterView view) => new("recording that the cluster is frozen", new V1Secret
    {
        ApiVersion = V1Secret.KubeApiVersion,
        Kind = V1Secret.KubeKind,
        Metadata = new()
        {
            Name = view.Desired.Names.FreezeRecord,
            NamespaceProperty = view.Desired.Names.Namespace,
            Labels = new Dictionary<string, string>
            {
                [Labels.Cluster] = view.Desired.Names.Cluster,
                [Labels.ClusterUid] = view.Desired.Uid,
            },
            Annotations = new Dictionary<string, string>(Labels.Unpruned),
        },
    });

    private static IEnumerable<Step> RecordSource(ClusterView view) =>
        from volume in view.Standby is null ? [] : RetainedVolumes.Find(view)
        let record = DescribeSource(view)
        where record is not null && !volume.Terminating && volume.Source != record
        select new Step.UpdateClaimMetadata(
            $"recording on {volume.Name} which cluster it {(record.PromotedAt is null ? "follows" : "has replaced")}",
            volume.Name, volume.Uid, new([], new() { [Labels.Source] = record.ToString() }));

    /// <summary>
    /// After a failback, the replaced cluster's PVCs still say that it has replaced this one. Only the PVCs of this cluster say otherwise,
    /// and a restore deletes them. The source of a drill has no such record, so it gets no mark.
    /// </summary>
    private static IEnumerable<Step> MarkReplaced(ClusterView view)
    {
        var name = view.Desired.Names.Cluster;
        if (view.Standby?.Status.Phase != StandbyPhases.Promoted || RetainedVolumes.FindSource(view) is not { PromotedAt: { } time } own)
            return [];
        return
            from replaced in own.ListReplaced()
            from neighbor in view.Observation.Neighbors
            where neighbor.Name == replaced.Name
            from volume in neighbor.Volumes
            where volume.Source?.ListReplaced().Any(record => record.Name == name && record.PromotedAt < time) == true
            where volume.Replacement is null || volume.Replacement.At < time
            select new StandbyStep.MarkReplaced(
                $"recording on {volume.Name} that this cluster has replaced it",
                volume.Name, volume.Uid, new(name, time, replaced.WasForced));
    }

    private static SourceRecord? DescribeSource(ClusterView view)
    {
        // A frozen cluster has been replaced itself, so its own promotion must not become new evidence. A failback ends that evidence.
        var (recorded, standby) = (RetainedVolumes.FindSource(view), view.Standby!);
        if (standby.Status.Phase == StandbyPhases.Frozen)
        {
            var hasFailedBack = recorded is not null && Succession.Find(view, freeze: null)?.Successor == recorded.Name;
            return hasFailedBack ? recorded! with { PromotedAt = null } : recorded;
        }

        if (recorded?.PromotedAt is not null || standby.Source is not { } source)
            return recorded;

        // The endpoints may be removed or wrong by the time of a forced promotion, so they count only while the standby follows them.
        var endpoints = standby.Status.SourceIsEtcd ? null : view.Desired.Cluster.Spec.Bootstrap?.Follow?.Endpoints;
        var isCurrent = recorded is null
            ? RoleRecordRule.HasFollowedSource(view)
            : endpoints is not null && standby.Status is { Phase: StandbyPhases.Following, SourceResponds: true };
        var name = isCurrent
            ? endpoints?.Select(view.Desired.Names.FindCluster).FirstOrDefault(one => one is not null && !IsNamesake(view, one, source))
            : recorded?.Name;

        // The source's volumes will be deleted, and with them the records of the clusters that it has replaced.
        var earlier = view.Observation.Neighbors.Where(neighbor => neighbor.Name == name).SelectMany(neighbor => neighbor.ListReplaced())
            .Where(record => record.Name != view.Desired.Names.Cluster)
            .Select(record => $"{record}").Union(recorded?.Earlier?.Split(',') ?? []).Order(StringComparer.Ordinal);
        return source with { Name = name ?? "", Earlier = string.Join(',', earlier) is [_, ..] list ? list : null };
    }

    /// <summary>
    /// Whether a local cluster has only the name in common with the source, which then runs in another Kubernetes cluster. Volumes that
    /// are newer than the last contact with the source prove nothing, because they may have taken its place.
    /// </summary>
    private static bool IsNamesake(ClusterView view, string name, SourceRecord source)
    {
        var volumes = view.Observation.Neighbors.Where(neighbor => neighbor.Name == name).SelectMany(neighbor => neighbor.Volumes).ToList();
        return !volumes.Exists(volume => volume.ClusterId == source.ClusterId)
            && volumes.Exists(volume => volume.ClusterId is not null && volume.CreatedAt < view.Standby!.CurrentAt);
    }
}
