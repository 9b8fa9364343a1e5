// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Objects;

/// <summary>Labels and annotations of a PVC. In a change, null removes one.</summary>
internal sealed record ClaimMetadata(Dictionary<string, string?> Labels, Dictionary<string, string?> Annotations)
{
    public static ClaimMetadata Of(V1ObjectMeta metadata) => new(Copy(metadata.Labels), Copy(metadata.Annotations));

    /// <summary>Returns the metadata from the spec, the lists of its names, and the protection from Argo CD.</summary>
    public static ClaimMetadata Of(RaftCluster cluster)
    {
        var given = Given(cluster);
        foreach (var (name, value) in Planning.Labels.Unpruned)
            given.Annotations.TryAdd(name, value);
        return given;
    }

    /// <summary>Creates the metadata of the claim template. Some provisioners read annotations only when a PVC is created.</summary>
    public static V1ObjectMeta Template(RaftCluster cluster)
    {
        var (labels, annotations) = Of(cluster);
        return new()
        {
            Name = ClusterNames.ClaimTemplate,
            Labels = new Dictionary<string, string?>(labels.Concat(Copy(Planning.Labels.All(cluster)))),
            Annotations = annotations.Where(one => one.Value is not null).ToDictionary(),
        };
    }

    /// <summary>Whether new PVCs would lack the metadata from the spec, or name an earlier RaftCluster.</summary>
    public static bool IsOutdatedTemplate(RaftCluster cluster, V1ObjectMeta template) =>
        Given(cluster).Except(Of(template)) is not { Labels.Count: 0, Annotations.Count: 0 }
        || Of(template).Labels.GetValueOrDefault(Planning.Labels.ClusterUid) != cluster.Metadata.Uid;

    /// <summary>Returns the change that applies this metadata, and removes what an earlier spec has added.</summary>
    public ClaimMetadata Except(ClaimMetadata actual)
    {
        return new(
            Change(Labels, actual.Labels, Planning.Labels.GivenLabels),
            Change(Annotations, actual.Annotations, Planning.Labels.GivenAnnotations));

        Dictionary<string, string?> Change(Dictionary<string, string?> desired, Dictionary<string, string?> existing, string list) =>
            desired.Keys.Union(actual.Annotations.GetValueOrDefault(list)?.Split(',') ?? [])
                .Where(name => desired.GetValueOrDefault(name) != existing.GetValueOrDefault(name))
                .ToDictionary(name => name, desired.GetValueOrDefault);
    }

    private static ClaimMetadata Given(RaftCluster cluster)
    {
        var given = new ClaimMetadata(Copy(cluster.Spec.Storage.Labels), Copy(cluster.Spec.Storage.Annotations));
        given.Annotations[Planning.Labels.GivenAnnotations] = Names(given.Annotations);
        given.Annotations[Planning.Labels.GivenLabels] = Names(given.Labels);
        return given;

        static string? Names(Dictionary<string, string?> map) =>
            map.Count == 0 ? null : string.Join(',', map.Keys.Order(StringComparer.Ordinal));
    }

    private static Dictionary<string, string?> Copy(IDictionary<string, string>? map) =>
        map?.ToDictionary(one => one.Key, string? (one) => one.Value) ?? [];
}
