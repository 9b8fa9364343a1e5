// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Objects;

/// <summary>Builds the StatefulSet, and reads the claim template of an existing one.</summary>
internal static class StatefulSetBuilder
{
    /// <summary>
    /// Builds the StatefulSet. It contains only fields that Kubernetes 1.20 supports, because server-side apply rejects unknown fields.
    /// </summary>
    public static V1StatefulSet Build(RaftCluster cluster, V1PodTemplateSpec template, int replicas, ResourceQuantity claimSize)
    {
        var names = ClusterNames.Of(cluster);
        return new V1StatefulSet
        {
            ApiVersion = "apps/v1",
            Kind = "StatefulSet",
            Metadata = ObjectBuilder.Metadata(cluster, names.StatefulSet),
            Spec = new V1StatefulSetSpec
            {
                Replicas = replicas,
                ServiceName = names.PeerService,
                PodManagementPolicy = "Parallel",
                // Use OnDelete so that the planner controls the restart order; Kubernetes is not aware of leadership or quorum.
                UpdateStrategy = new V1StatefulSetUpdateStrategy { Type = "OnDelete" },
                Selector = new V1LabelSelector { MatchLabels = Labels.Selector(names) },
                Template = template,
                VolumeClaimTemplates = [ClaimTemplate(cluster, claimSize)],
            },
        };
    }

    /// <summary>Returns the storage size in the claim template of an existing StatefulSet.</summary>
    public static ResourceQuantity? ClaimSize(V1StatefulSet statefulSet) =>
        FindClaimTemplate(statefulSet)?.Spec?.Resources?.Requests?.TryGetValue("storage", out var size) == true ? size : null;

    /// <summary>Returns the storage class in the claim template of an existing StatefulSet.</summary>
    public static string? StorageClass(V1StatefulSet statefulSet) => FindClaimTemplate(statefulSet)?.Spec?.StorageClassName;

    public static V1PersistentVolumeClaim? FindClaimTemplate(V1StatefulSet statefulSet) =>
        statefulSet.Spec?.VolumeClaimTemplates?.FirstOrDefault(claim => claim.Metadata?.Name == ClusterNames.ClaimTemplate);

    private static V1PersistentVolumeClaim ClaimTemplate(RaftCluster cluster, ResourceQuantity size) => new()
    {
        ApiVersion = "v1",
        Kind = "PersistentVolumeClaim",
        Metadata = ClaimMetadata.Template(cluster),
        Spec = new V1PersistentVolumeClaimSpec
        {
            AccessModes = ["ReadWriteOnce"],
            StorageClassName = cluster.Spec.Storage.StorageClassName,
            Resources = new V1VolumeResourceRequirements { Requests = new Dictionary<string, ResourceQuantity> { ["storage"] = size } },
        },
    };
}
