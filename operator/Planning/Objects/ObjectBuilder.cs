// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Objects;

/// <summary>
/// Builds the ServiceAccount, the Services and the PodDisruptionBudget of a cluster, and the metadata of all its objects.
/// </summary>
internal static class ObjectBuilder
{
    public static V1ObjectMeta Metadata(RaftCluster cluster, string name, IDictionary<string, string>? annotations = null) => new()
    {
        Name = name,
        NamespaceProperty = cluster.Metadata.NamespaceProperty,
        Labels = Labels.All(cluster),
        Annotations = annotations is { Count: > 0 } ? new Dictionary<string, string>(annotations) : null,
        OwnerReferences = [Owner(cluster, controller: true)],
    };

    /// <summary>Creates an owner reference. Kubernetes deletes an object together with its owner.</summary>
    public static V1OwnerReference Owner(RaftCluster cluster, bool controller) => new()
    {
        ApiVersion = $"{RaftCluster.Group}/{RaftCluster.Version}",
        Kind = RaftCluster.KindName,
        Name = cluster.Metadata.Name,
        Uid = cluster.Metadata.Uid,
        Controller = controller ? true : null,
    };

    /// <summary>Builds the pods' ServiceAccount. It has no permissions, because members never call the Kubernetes API.</summary>
    public static V1ServiceAccount ServiceAccount(RaftCluster cluster) => new()
    {
        ApiVersion = "v1",
        Kind = "ServiceAccount",
        Metadata = Metadata(cluster, cluster.Metadata.Name),
        AutomountServiceAccountToken = false,
    };

    public static V1Service PeerService(RaftCluster cluster)
    {
        var names = ClusterNames.Of(cluster);
        return new V1Service
        {
            ApiVersion = "v1",
            Kind = "Service",
            Metadata = Metadata(cluster, names.PeerService),
            Spec = new V1ServiceSpec
            {
                ClusterIP = "None",
                // Members must be able to resolve each other before they can become ready.
                PublishNotReadyAddresses = true,
                Selector = Labels.Selector(names),
                Ports =
                [
                    Port("client", ClusterNames.ClientPort), Port("peer", ClusterNames.PeerPort), Port("metrics", ClusterNames.MetricsPort),
                ],
            },
        };
    }

    public static V1Service ClientService(RaftCluster cluster)
    {
        var names = ClusterNames.Of(cluster);
        var annotations = new Dictionary<string, string>(cluster.Spec.ClientService?.Annotations ?? new Dictionary<string, string>());
        annotations[Labels.GivenAnnotations] = string.Join(',', annotations.Keys.Order(StringComparer.Ordinal));
        return new V1Service
        {
            ApiVersion = "v1",
            Kind = "Service",
            Metadata = Metadata(cluster, names.ClientService, annotations),
            Spec = new V1ServiceSpec
            {
                Type = cluster.Spec.ClientService?.Type ?? "ClusterIP",
                IpFamilyPolicy = cluster.Spec.ClientService?.IpFamilyPolicy,
                Selector = Labels.Selector(names),
                Ports = [Port("client", ClusterNames.ClientPort) with { NodePort = cluster.Spec.ClientService?.NodePort }],
            },
        };
    }

    public static V1PodDisruptionBudget DisruptionBudget(RaftCluster cluster, int maxUnavailable, KubernetesFeatures features) => new()
    {
        ApiVersion = features.PolicyV1 ? "policy/v1" : "policy/v1beta1",
        Kind = "PodDisruptionBudget",
        Metadata = Metadata(cluster, cluster.Metadata.Name),
        Spec = new V1PodDisruptionBudgetSpec
        {
            MaxUnavailable = maxUnavailable,
            // A cluster that is small or new has no quorum to protect, so a pod that is not ready must not block a drain.
            UnhealthyPodEvictionPolicy = features.UnhealthyPodEvictionPolicy ? "AlwaysAllow" : null,
            Selector = new V1LabelSelector { MatchLabels = Labels.Selector(ClusterNames.Of(cluster)) },
        },
    };

    private static V1ServicePort Port(string name, int port) => new() { Name = name, Port = port, TargetPort = name, Protocol = "TCP" };
}
