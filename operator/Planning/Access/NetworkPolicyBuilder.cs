// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Access;

internal static class NetworkPolicyBuilder
{
    public static V1NetworkPolicy Build(RaftCluster cluster, string operatorNamespace)
    {
        var members = new V1LabelSelector { MatchLabels = Labels.Selector(ClusterNames.Of(cluster)) };
        V1NetworkPolicyPeer[] trusted =
        [
            new() { PodSelector = members },
            new() { PodSelector = new() { MatchExpressions = [new() { Key = AgentNames.WorkloadLabel, OperatorProperty = "Exists" }] } },
            new()
            {
                NamespaceSelector = Select("kubernetes.io/metadata.name", operatorNamespace),
                PodSelector = Select("app.kubernetes.io/name", "raft-operator"),
            },
        ];
        return new()
        {
            ApiVersion = "networking.k8s.io/v1",
            Kind = V1NetworkPolicy.KubeKind,
            Metadata = ObjectBuilder.Metadata(cluster, cluster.Name()),
            Spec = new()
            {
                PodSelector = members,
                PolicyTypes = ["Ingress"],
                Ingress =
                [
                    Allow(ClusterNames.PeerPort, []),
                    Allow(ClusterNames.ClientPort, cluster.Spec.NetworkPolicy?.Clients),
                    Allow(ClusterNames.MetricsPort, cluster.Spec.NetworkPolicy?.Metrics),
                ],
            },
        };

        V1NetworkPolicyIngressRule Allow(int port, IList<V1NetworkPolicyPeer>? others) =>
            new() { Ports = [new() { Port = port, Protocol = "TCP" }], FromProperty = others is null ? null : [.. trusted, .. others] };
    }

    private static V1LabelSelector Select(string label, string value) =>
        new() { MatchLabels = new Dictionary<string, string> { [label] = value } };
}
