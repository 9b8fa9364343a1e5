// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using k8s;
using Raft.EndToEnd.Tests.Backups;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Stops the node of the leader and the operator, in a cluster with one static local volume per node.</summary>
public sealed class DeadNodes(EndToEndEnvironment environment)
{
    private const int LostPodSeconds = 10;

    private readonly KubernetesAccess _kubernetes = environment.Kubernetes;
    private readonly RaftClusterUnderTest _cluster = new(environment, "local");

    [Fact]
    public async Task A_member_without_a_spare_volume_returns_with_its_node_and_the_plugin_tells_the_truth()
    {
        Assert.SkipWhen(await _kubernetes.Machine.GetImplementationAsync() != "plain", "the nodes cannot use this machine's folders");
        var folder = Directory.CreateDirectory(Path.Combine(environment.Artifacts, "volumes"));
        try
        {
            await CreateAsync(folder);
            var (node, leader) = await LeadFromOperatorNodeAsync();
            await _cluster.PluginAsync("put", "key", "value");
            var ids = await ReadMemberIdsAsync();

            await using (var outage = new NodeOutage(_kubernetes, node))
            {
                await outage.StopAsync();
                Assert.Equal("key\nvalue\n", await _cluster.PluginAsync("get", "key"));
                var status = JsonNode.Parse(await _cluster.PluginAsync("status", "-o", "json"))!;
                var dead = status["members"]!.AsArray().Single(member => (string?)member!["name"] == leader)!;
                Assert.Equal(("Unknown", 0), ((string?)dead["health"], (int)status["tolerance"]!));
                Assert.NotEqual("Leader", (string?)dead["role"]);

                await new CustomResource(_kubernetes, "RaftCluster", _cluster.Name).WaitAsync(
                    "a report from the new operator pod",
                    current => $"{RaftClusterUnderTest.Condition(current.Root, "Degraded")?["message"]}".Contains("or a spare volume"),
                    TimeSpan.FromSeconds(90));
                await Until.TrueAsync("the member would have been replaced", CustomResource.Timeout, async () =>
                    (await _cluster.Membership.PodsAsync()).Any(pod =>
                        DateTime.UtcNow > pod.Metadata.DeletionTimestamp?.AddSeconds(LostPodSeconds + 15)));
                Assert.Matches($"NodeDown: .*node {node} has been down", await _cluster.PluginAsync("status"));
            }

            await _cluster.WaitUntilStableAsync(3);
            Assert.Equal(ids, await ReadMemberIdsAsync());
        }
        finally
        {
            await _cluster.DeleteAsync();
            await _kubernetes.KubectlAsync("delete", "pv,storageclass", "--selector=test=dead-nodes");
            folder.Delete(recursive: true);
        }
    }

    private async Task<string> ReadMemberIdsAsync() =>
        await _cluster.KubectlAsync("get", "raftcluster", _cluster.Name, "--output=jsonpath={.status.members[*].id}");

    private async Task CreateAsync(DirectoryInfo folder)
    {
        await _kubernetes.ApplyAsync("""
            apiVersion: storage.k8s.io/v1
            kind: StorageClass
            metadata: {name: static, labels: {test: dead-nodes}}
            provisioner: kubernetes.io/no-provisioner
            volumeBindingMode: WaitForFirstConsumer
            """);
        foreach (var node in (await _kubernetes.Client.CoreV1.ListNodeAsync()).Items.Select(one => one.Metadata.Name))
        {
            await _kubernetes.ApplyAsync($$"""
                apiVersion: v1
                kind: PersistentVolume
                metadata: {name: static-{{node}}, labels: {test: dead-nodes} }
                spec:
                  storageClassName: static
                  accessModes: [ReadWriteOnce]
                  capacity: {storage: 1Gi}
                  local: {path: "{{folder.CreateSubdirectory(node)}}"}
                  nodeAffinity:
                    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [{{node}}]}]}]}
                """);
        }

        await _kubernetes.ApplyAsync($$"""
            {{_cluster.Manifest(3).Replace("size: 1Gi", "size: 1Gi\n    storageClassName: static")}}
              recovery: {lostPodSeconds: {{LostPodSeconds}} }
              placement:
                tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 1}]
            """);
        await _cluster.WaitUntilStableAsync(3);
    }

    private async Task<(string Node, string Pod)> LeadFromOperatorNodeAsync()
    {
        var node = await _kubernetes.KubectlAsync(
            "get", "pods", "-n", OperatorRelease.Namespace, "-l", OperatorRelease.Selector, "-o", "jsonpath={.items[0].spec.nodeName}");
        var resource = new CustomResource(_kubernetes, "RaftCluster", _cluster.Name);
        var member = (await resource.GetStatusAsync())["members"]!.AsArray().Single(one => (string?)one!["node"] == node)!;
        if ((string?)member["role"] != "Leader")
            await _cluster.PluginAsync("ctl", "--", "move-leader", (string)member["id"]!);
        await resource.WaitAsync("the new leader", status => (string?)status["leader"] == (string?)member["name"]);
        return (node, (string)member["name"]!);
    }
}
