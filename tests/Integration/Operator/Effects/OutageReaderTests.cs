// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Host.Tests.Kubernetes;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Host.Tests.Effects;

/// <summary>Looks for a spare volume with the operator's permissions.</summary>
public sealed class OutageReaderTests(ApiServer server)
{
    private const string Static = "kubernetes.io/no-provisioner";

    [Theory]
    [InlineData(Static, null, null, true)]
    [InlineData(Static, "free", "1Gi", false)]
    [InlineData(Static, "free", "100Mi", true)]
    [InlineData(Static, "lost", "1Gi", true)]
    [InlineData("example.com/local", null, null, false)]
    public async Task A_spare_volume_must_fit_and_be_on_a_working_node(string provisioner, string? node, string? size, bool lacksSpare)
    {
        var id = await server.NewNamespaceAsync();
        await server.KubectlAsync(["apply", "-f", "-"], $$"""
            {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: {{id}} }, provisioner: {{provisioner}} }
            {{Node("lost", "Unknown")}}
            {{Node("free", "True")}}
            {{Volume("used", "lost", "1Gi")}}
            {{(node is null ? "" : Volume("spare", node, size!))}}
            """);
        await server.KubectlAsync(["taint", "node", $"{id}-free", "node.kubernetes.io/not-ready-"]);
        using var client = server.NewOperatorClient();
        using var nodes = new NodeReader(client, TimeProvider.System);
        var cluster = new RaftCluster { Spec = { Placement = new() { NodeSelector = new Dictionary<string, string> { ["test"] = id } } } };
        var observation = new ClusterObservation
        {
            Pods = [new() { Ordinal = 0, Name = "db-0", Uid = "1", Node = $"{id}-lost" }],
            Volumes = [new() { Ordinal = 0, Name = "data-db-0", Uid = "2", PersistentVolume = $"{id}-used", Requested = new("1Gi") }],
        };

        observation = await new OutageReader(client, nodes, TimeProvider.System).CompleteAsync(cluster, observation, default);

        var outage = observation.Outages[0];
        Assert.Equal((true, true, lacksSpare), (observation.Pods[0].NodeLost, outage.HasLocalVolume, outage.LacksSpareVolume));

        string Node(string name, string ready) => $$"""
            ---
            apiVersion: v1
            kind: Node
            metadata: {name: {{id}}-{{name}}, labels: {test: {{id}}, kubernetes.io/hostname: {{id}}-{{name}} } }
            status: {conditions: [{type: Ready, status: "{{ready}}"}]}
            """;

        string Volume(string name, string host, string capacity) => $$"""
            ---
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: {{id}}-{{name}} }
            spec:
              storageClassName: {{id}}
              accessModes: [ReadWriteOnce]
              capacity: {storage: {{capacity}} }
              local: {path: /{{name}} }
              nodeAffinity:
                required:
                  nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [{{id}}-{{host}}]}]}]
            """;
    }
}
