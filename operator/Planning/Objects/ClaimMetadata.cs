// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Objects;

/// <summary>Labels and annotations of a cluster's PVCs.</summary>
internal static class ClaimMetadata
{
    /// <summary>Returns the metadata from the spec, the lists of its names, and the protection from Argo CD.</summary>
    public static GivenMetadata Of(RaftCluster cluster)
    {
        var given = Given(cluster);
        foreach (var (name, value) in Labels.Unpruned)
            given.Annotations.TryAdd(name, value);
        return given;
    }

    /// <summary>Creates the metadata of the claim template. Some provisioners read annotations only when a PVC is created.</summary>
    public static V1ObjectMeta Template(RaftCluster cluster)
    {
        return new()
        {
            Name = ClusterNames.ClaimTemplate,
            Labels = Labels.All(cluster).Concat(cluster.Spec.Storage.Labels?.AsEnumerable() ?? []).ToDictionary(),
            Annotations = Of(cluster).Annotations.Concat(ClaimSettings.Of(cluster).ToAnnotations())
                .Where(one => one.Value is not null).ToDictionary(),
        };
    }

    /// <summary>Whether new PVCs would lack the metadata from the spec, or name an earlier RaftCluster.</summary>
    public static bool IsOutdatedTemplate(RaftCluster cluster, V1ObjectMeta template) =>
        Given(cluster).Except(GivenMetadata.Of(template)) is not { Labels.Count: 0, Annotations.Count: 0 }
        || GivenMetadata.Of(template).Labels.GetValueOrDefault(Labels.ClusterUid) != cluster.Metadata.Uid;

    private static GivenMetadata Given(RaftCluster cluster) =>
        GivenMetadata.Of(cluster.Spec.Storage.Labels, cluster.Spec.Storage.Annotations);
}
