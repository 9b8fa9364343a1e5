// SPDX-License-Identifier: Apache-2.0

using Raft.EndToEnd.Tests.Backups;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Drains and stops nodes.</summary>
public sealed class LosingNodes(RunningCluster running) : IClassFixture<RunningCluster>
{
    private readonly RaftClusterUnderTest _cluster = running.Cluster;
    private readonly KubernetesAccess _kubernetes = running.Environment.Kubernetes;

    [Fact]
    [Trait("Duration", "quick")]
    public async Task Draining_the_leader_node_does_not_cause_failed_writes()
    {
        var node = await LeadersNodeAsync();
        try
        {
            var outcome = await _cluster.UnderLoadAsync(
                "drain the leader's node",
                async _ =>
                {
                    await _kubernetes.KubectlAsync(
                        "drain", node, $"--pod-selector=raft.io/cluster={_cluster.Name}", "--timeout=150s");
                    await _kubernetes.KubectlAsync("uncordon", node);
                },
                () => _cluster.WaitUntilStableAsync(3));
            outcome.LostNothing().FailedNoWrite().StoppedWritingLessThan(3 * RaftClusterUnderTest.ElectionTimeout);
        }
        finally
        {
            await _kubernetes.KubectlAsync("uncordon", node);
        }
    }

    [Fact]
    public async Task A_drain_that_leaves_a_majority_on_one_node_is_reported_and_rebalanced()
    {
        await _cluster.DistributeMembersAsync();
        var (node, resource) = (await LeadersNodeAsync(), new CustomResource(_kubernetes, "RaftCluster", _cluster.Name));
        Assert.SkipWhen(await _kubernetes.Machine.GetImplementationAsync() != "plain", "the volumes of this cluster cannot move");
        var outcome = await _cluster.UnderLoadAsync(
            "drain a node, and rebalance",
            async _ =>
            {
                try
                {
                    await _kubernetes.KubectlAsync("drain", node, "--ignore-daemonsets", "--timeout=150s");
                    await resource.WaitForConditionAsync("QuorumAtRisk", reason: "MajorityOnOneNode");
                }
                finally
                {
                    await _kubernetes.KubectlAsync("uncordon", node);
                }

                await _cluster.PatchAsync("""{"placement": {"rebalance": true}}""");
                await resource.WaitForConditionAsync("QuorumAtRisk", "False");
                await _cluster.PatchAsync("""{"placement": null}""");
            },
            () => _cluster.WaitUntilStableAsync(3));

        outcome.LostNothing().FailedNoWrite();
        Assert.Distinct((await _cluster.Membership.PodsAsync()).Select(pod => pod.Spec.NodeName));
    }

    [Fact]
    public async Task A_member_rejoins_after_its_node_restarts()
    {
        await _cluster.DistributeMembersAsync();
        var node = await LeadersNodeAsync();
        try
        {
            var outcome = await _cluster.UnderLoadAsync(
                "stop the leader's node",
                async client =>
                {
                    await _kubernetes.Machine.StopNodeAsync(node);
                    await client.WaitForWritesAsync(500, TimeSpan.FromMinutes(1));
                    await NodeIsReadyAsync(node, "Unknown");
                    await client.WaitForWritesAsync(500, TimeSpan.FromMinutes(1));
                    await _kubernetes.Machine.StartNodeAsync(node);
                    await NodeIsReadyAsync(node, "True");
                },
                () => _cluster.WaitUntilStableAsync(3));
            outcome.LostNothing().FailedNoWrite();
        }
        finally
        {
            await _kubernetes.Machine.StartNodeAsync(node);
        }
    }

    private async Task<string> LeadersNodeAsync() =>
        await _cluster.Membership.NodeOfAsync((await _cluster.Membership.LeaderAsync()).Name);

    private Task NodeIsReadyAsync(string node, string status) =>
        Until.NoProblemAsync($"{node} with Ready={status}", TimeSpan.FromMinutes(3), async _ =>
        {
            var conditions = (await _kubernetes.GetJsonAsync("node", node))["status"]!["conditions"]!.AsArray();
            var ready = (string?)conditions.First(condition => (string?)condition!["type"] == "Ready")!["status"];
            return ready == status ? null : $"it is {ready}";
        });
}
