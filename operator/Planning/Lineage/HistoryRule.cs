// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Planning.Lineage;

/// <summary>
/// Copies to an annotation what a restored namespace cannot learn from its volumes, because tools such as Velero drop the status: the
/// former cluster IDs, and that <c>spec.bootstrap</c> has been applied. The value is the hash of that field, followed by all IDs in order.
/// </summary>
internal static class HistoryRule
{
    public static Step? Record(ClusterView view)
    {
        var cluster = view.Desired.Cluster;
        if (view.Status.Mirroring == true || (cluster.Spec.Bootstrap is null && view.Status.FormerClusterIds is not { Count: > 0 }))
            return null;

        var value = string.Join(',', [HashBootstrap(view), .. view.Status.FormerClusterIds ?? [], view.Status.ClusterId]);
        return cluster.GetAnnotation(Labels.History) == value
            ? null
            : new Step.RecordHistory($"recording the history of cluster {view.ClusterId} in an annotation", value);
    }

    /// <summary>Whether this resource, before its namespace was restored, has applied its <c>spec.bootstrap</c>.</summary>
    public static bool HasBootstrapped(ClusterView view) => Read(view) is [var hash, .. var ids] && hash == HashBootstrap(view)
        && view.Observation.Volumes.Any(volume => ids.Contains(volume.ClusterId?.ToString()));

    public static IReadOnlyList<string> FindFormerIds(ClusterView view, ClusterId current) =>
        Read(view) is [_, .. var former, var last] && last == current.ToString()
            ? [.. former.Where(id => ClusterId.Parse(id) is { } parsed && parsed != current)]
            : [];

    private static string[] Read(ClusterView view) => view.Desired.Cluster.GetAnnotation(Labels.History)?.Split(',') ?? [];

    private static string HashBootstrap(ClusterView view) =>
        AgentNames.Hash(KubernetesJson.Serialize(view.Desired.Cluster.Spec.Bootstrap ?? new()));
}
