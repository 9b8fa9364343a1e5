// SPDX-License-Identifier: Apache-2.0

using k8s;
using Raft.Operator.Api;
using Raft.Operator.Host.Tests.Backups;
using Raft.Operator.Host.Tests.Kubernetes;
using Raft.Operator.Host.Tests.Scale;

namespace Raft.Operator.Host.Tests;

/// <summary>Kubernetes' own controllers create the agent's pods, which its admission accepts or rejects. No kubelet runs them.</summary>
[Collection(nameof(SimulatedMembers))]
public sealed class AgentAdmissionTests(AgentAdmissionTests.ControlPlane plane) : IClassFixture<AgentAdmissionTests.ControlPlane>
{
    private const string Quota = "kind: ResourceQuota\nspec: {hard: {limits.cpu: 16, limits.memory: 16Gi}}";
    private const string Range = "kind: LimitRange\nspec: {limits: [{type: Container, max: {cpu: 1, memory: 512Mi}}]}";
    private const string MemoryRange = "kind: LimitRange\nspec: {limits: [{type: Container, max: {memory: 512Mi}}]}";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly ApiServer _server = plane.Server;

    [Theory]
    [InlineData("2 1Gi", Quota)]
    [InlineData("1 512Mi", Range)]
    [InlineData("1 512Mi", Quota, Range)]
    public async Task A_standby_gets_the_pods_for_its_import_and_its_agent(string limits, params string[] policies)
    {
        var space = await CreateNamespaceAsync(policies);
        await using var nodes = await SimulatedNodes.StartAsync(_server, space);
        await using var running = await RunningOperator.StartAsync(_server, space);

        await CreateStandbyAsync(space);

        await WaitForPodsAsync(space, limits, limits);
    }

    [Fact]
    public async Task A_standby_names_the_field_to_set_if_the_limits_for_a_quota_exceed_a_LimitRange()
    {
        var space = await CreateNamespaceAsync(Quota, MemoryRange);
        var clusters = new Clusters(_server, space);
        await using var nodes = await SimulatedNodes.StartAsync(_server, space);
        await using var running = await RunningOperator.StartAsync(_server, space);
        await CreateStandbyAsync(space);

        await Until.TrueAsync("the status names the cause and the field", Timeout, async () =>
            (await clusters.GetAsync("db")).Status.Conditions?.Any(condition =>
                condition.Message?.Contains("maximum memory usage", StringComparison.Ordinal) == true
                && condition.Message.Contains("set spec.agentPod.resources", StringComparison.Ordinal)) == true);
        await clusters.PatchAsync("db", """{"spec": {"agentPod": {"resources": {"limits": {"memory": "256Mi"} } } } }""");

        await WaitForPodsAsync(space, "2 256Mi", "2 256Mi");
    }

    [Fact]
    public async Task The_probe_of_a_store_gets_its_pod_under_a_quota()
    {
        var space = await CreateNamespaceAsync(Quota);
        await using var running = await RunningOperator.StartAsync(_server, space);

        await new BackupNamespace(_server.Admin, space).CreateAsync(
            new RaftBackupStore { Metadata = { Name = "store" }, Spec = { S3 = new() { Bucket = "backups" } } });

        await WaitForPodsAsync(space, "500m 512Mi");
    }

    private async Task<string> CreateNamespaceAsync(params string[] policies)
    {
        var space = await _server.NewNamespaceAsync();
        foreach (var policy in policies)
            await _server.KubectlAsync(["create", "-n", space, "-f", "-"], $"apiVersion: v1\nmetadata: {{name: policy}}\n{policy}");
        await Until.TrueAsync("each quota is in force", Timeout, async () =>
            (await _server.Admin.CoreV1.ListNamespacedResourceQuotaAsync(space)).Items.All(quota => quota.Status?.Used is not null));
        return space;
    }

    private Task<RaftCluster> CreateStandbyAsync(string space) => new Clusters(_server, space).CreateAsync("db", spec =>
    {
        spec.Bootstrap = new() { Follow = new() { Endpoints = ["http://source.example:2379"] } };
        spec.Resources = new() { Limits = new Dictionary<string, string> { ["cpu"] = "1", ["memory"] = "512Mi" } };
    });

    private Task WaitForPodsAsync(string space, params string[] limits) =>
        Until.NoProblemAsync("the agents have pods with these limits", Timeout, async stop =>
        {
            var pods = await _server.Admin.CoreV1.ListNamespacedPodAsync(space, labelSelector: "raft.io/agent", cancellationToken: stop);
            var actual = pods.Items.Select(pod => pod.Spec.Containers[0].Resources.Limits).Select(set => $"{set["cpu"]} {set["memory"]}");
            return actual.SequenceEqual(limits) ? null : await _server.KubectlAsync(["get", "events,pods", "-n", space]);
        });

    /// <summary>The other tests act as these controllers themselves, so they cannot share this server.</summary>
    public sealed class ControlPlane : IAsyncLifetime
    {
        public ApiServer Server { get; } = new() { Controllers = "job,deployment,replicaset,resourcequota" };

        public ValueTask InitializeAsync() => Server.InitializeAsync();

        public ValueTask DisposeAsync() => Server.DisposeAsync();
    }
}
