// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.EndToEnd.Tests.Environment;
using Raft.EndToEnd.Tests.Workload;

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Runs each planned operation while an application tolerates no error, and adds its time to the results.</summary>
public sealed class PlannedOperations(RunningCluster running) : IClassFixture<RunningCluster>
{
    private readonly RaftClusterUnderTest _cluster = running.Cluster;
    private readonly EndToEndEnvironment _environment = running.Environment;
    private readonly KubernetesAccess _kubernetes = running.Environment.Kubernetes;

    [Fact]
    public async Task Planned_operations_fail_no_call_and_no_connection_through_the_Service()
    {
        Assert.SkipUnless(await _kubernetes.Machine.GetImplementationAsync() == "plain", "this machine must reach the node ports");
        await _cluster.PatchAsync("""{"clientService": {"type": "NodePort"}}""");
        await _cluster.WaitUntilStableAsync(3);
        await using var client = await ServiceClient.StartAsync(_kubernetes, EndToEndEnvironment.Namespace, _cluster.Name);

        await MeasureAsync("rolling restart", RestartAsync);
        await MeasureAsync("change resources", () => _cluster.PatchAsync("""{"resources": {"requests": {"memory": "80Mi"}}}"""));
        await MeasureAsync("drain the leader's node", DrainAsync);
        await MeasureAsync("scale 3 -> 5", () => _cluster.ScaleAsync(5), replicas: 5);
        await MeasureAsync("scale 5 -> 3", () => _cluster.ScaleAsync(3));
        var version = _environment.SecondTag;
        await MeasureAsync("upgrade", () => _cluster.PatchAsync($$"""{"version": "{{version}}"}"""), version: version);

        Assert.True(client.Failures.Count == 0, string.Join('\n', client.Failures));

        async Task MeasureAsync(string name, Func<Task> operation, int replicas = 3, string? version = null)
        {
            var (elapsed, earlierFailures) = (Stopwatch.StartNew(), client.Failures.Count);
            await operation();
            await _cluster.WaitUntilStableAsync(replicas, version);
            elapsed.Stop();
            await client.VerifyAsync();
            _environment.Table.AddMeasurement($"{name}, with {client.Failures.Count - earlierFailures} errors", elapsed.Elapsed);
        }
    }

    private async Task RestartAsync()
    {
        var before = await PodIdsAsync();
        await _cluster.KubectlAsync("rollout", "restart", $"statefulset/{_cluster.Name}");
        await Until.NoProblemAsync("new pods", TimeSpan.FromMinutes(4), async _ =>
            (await PodIdsAsync()).Intersect(before).Any() ? "an earlier pod remains" : null);
    }

    private async Task DrainAsync()
    {
        var leader = await _cluster.Membership.LeaderAsync();
        var node = await _cluster.Membership.NodeOfAsync(leader.Name);
        try
        {
            await _kubernetes.KubectlAsync("drain", node, $"--pod-selector=raft.io/cluster={_cluster.Name}", "--timeout=150s");
        }
        finally
        {
            await _kubernetes.KubectlAsync("uncordon", node);
        }
    }

    private async Task<List<string>> PodIdsAsync() => [.. (await _cluster.Membership.PodsAsync()).Select(pod => pod.Metadata.Uid)];
}
