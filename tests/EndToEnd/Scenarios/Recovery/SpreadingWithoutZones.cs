// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

[Trait("Duration", "long")]
public sealed class SpreadingWithoutZones(SampleCluster shared) : RecoveryScenario(shared)
{
    private const string Zone = "topology.kubernetes.io/zone";

    [Fact]
    public async Task Members_get_a_node_each_without_zone_labels_although_one_node_is_emptier()
    {
        var spread = Track("spread");
        var nodes = (await Kubernetes.Client.CoreV1.ListNodeAsync()).Items.Where(node => node.Spec.Taints is null).ToList();
        try
        {
            await Kubernetes.KubectlAsync("label", "nodes", "--all", $"{Zone}-");
            foreach (var node in nodes.Skip(1))
                await ReserveAsync(node);

            await spread.CreateAsync(3);

            Assert.Equal(3, (await spread.Membership.PodsAsync()).DistinctBy(pod => pod.Spec.NodeName).Count());
        }
        finally
        {
            await spread.KubectlAsync("delete", "pods", "--selector=app=ballast", "--now");
            foreach (var node in nodes.Where(node => node.GetLabel(Zone) is not null))
                await Kubernetes.KubectlAsync("label", "node", node.Name(), $"{Zone}={node.GetLabel(Zone)}");
        }
    }

    /// <summary>The pod never starts, but its requests count.</summary>
    private Task<string> ReserveAsync(V1Node node) => Kubernetes.ApplyAsync($$"""
        apiVersion: v1
        kind: Pod
        metadata: {name: ballast-{{node.Name()}}, namespace: {{Namespace}}, labels: {app: ballast} }
        spec:
          nodeName: {{node.Name()}}
          securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault} }
          containers:
          - name: ballast
            image: none
            imagePullPolicy: Never
            securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]} }
            resources:
              requests:
                cpu: {{node.Status.Allocatable["cpu"].ToDecimal() * 400:0}}m
                memory: {{node.Status.Allocatable["memory"].ToInt64() / 5 * 2}}
        """);
}
