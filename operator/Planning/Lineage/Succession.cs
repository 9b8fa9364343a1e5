// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Lineage;

/// <summary>
/// Evidence that another cluster serves in place of this one: a <see cref="SourceRecord"/> on the PVCs of a promoted cluster, a
/// <see cref="ReplacementRecord"/> on the PVCs of this one, or a <see cref="FreezeRecord"/>.
/// </summary>
/// <param name="Successor">The promoted RaftCluster, or null if only a freeze is known.</param>
/// <param name="WasForced">Whether this cluster may have writes that the successor lacks.</param>
internal sealed record Succession(string? Successor, DateTimeOffset At, bool WasForced = false)
{
    /// <summary>Whether this cluster has data, which is not known to be the data that the successor has copied.</summary>
    public bool ConcernsOtherData { get; private init; }

    /// <summary>All evidence that an approval of <see cref="At"/> would cover, so that the message can name it.</summary>
    private IReadOnlyList<Succession> Covered { get; init; } = [];

    /// <summary>Returns the evidence that neither this cluster's own promotion nor an approval has superseded, or null.</summary>
    /// <param name="freeze">The record of a freeze, if it counts as evidence.</param>
    public static Succession? Find(ClusterView view, FreezeRecord? freeze)
    {
        var open = List(view, freeze).Where(one => !IsSuperseded(view, one.At)).OrderBy(one => one.At).ToList();
        if (open is not [.., var latest])
            return null;

        // A promotion says more than a freeze, but an approval must cover both.
        var promotion = open.FindLast(one => one.Successor is not null);
        return (promotion ?? latest) with { At = latest.At, Covered = open };
    }

    /// <summary>Whether there is any evidence, even if it has been superseded.</summary>
    public static bool IsRecorded(ClusterView view) => List(view, view.Observation.Freeze).Any();

    public static bool IsSuperseded(ClusterView view, DateTimeOffset evidence) =>
        evidence <= (view.Standby?.Source?.PromotedAt ?? RetainedVolumes.FindSource(view)?.PromotedAt) || evidence <= FindApproval(view);

    /// <summary>Returns the latest approval on the RaftCluster or its PVCs. A time in the future approves nothing.</summary>
    /// <remarks>A recovery deletes the PVCs, so it carries their approval to the new ones.</remarks>
    public static DateTimeOffset? FindApproval(ClusterView view) => view.Observation.Volumes.Select(volume => volume.ApprovedAt)
        .Append(SourceRecord.ParseTime(view.Desired.Cluster.GetAnnotation(Labels.ApproveStart)))
        .Append(view.Status.Recovery is { State: RecoveryStates.Fencing or RecoveryStates.Reforming } running
            ? PodView.Utc(running.StartApprovedAt)
            : null)
        .Where(time => time <= view.Now)
        .Max();

    public string Describe(ClusterNames names) => string.Join(' ', Covered.Prepend(this).Select(one => one.Name(names)).Distinct());

    private string Name(ClusterNames names) => Successor is { } name
        ? $"RaftCluster {name} has been promoted in place of this cluster."
        : $"A cluster with this name was frozen for the promotion of its standby, as Secret {names.FreezeRecord} records.";

    private static IEnumerable<Succession> List(ClusterView view, FreezeRecord? freeze)
    {
        var formerIds = (view.Status.FormerClusterIds ?? []).Select(ClusterId.Parse);
        var ownIds = view.Observation.Volumes.Select(volume => volume.ClusterId).Append(view.ClusterId).Concat(formerIds)
            .OfType<ClusterId>();
        foreach (var neighbor in view.Observation.Neighbors)
        {
            foreach (var source in neighbor.ListReplaced())
            {
                var promotion = new Succession(neighbor.Name, source.PromotedAt!.Value, source.WasForced);
                if (ownIds.Contains(source.ClusterId))
                    yield return promotion;
                else if (source.Name == view.Desired.Names.Cluster)
                    yield return promotion with { ConcernsOtherData = ownIds.Any() };
            }
        }

        foreach (var mark in view.Observation.Volumes.Select(volume => volume.Replacement).OfType<ReplacementRecord>())
            yield return new(mark.Successor, mark.At, mark.WasForced);
        if (freeze is not null)
            yield return new(Successor: null, freeze.CreatedAt) { ConcernsOtherData = ownIds.Any() };
    }
}
