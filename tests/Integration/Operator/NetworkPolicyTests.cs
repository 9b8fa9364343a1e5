// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests;

/// <summary>Checks the content of the policy. No network plugin enforces it in the tests.</summary>
public sealed class NetworkPolicyTests(ApiServer server)
{
    [Fact]
    public async Task The_policy_follows_the_spec_and_never_admits_clients_to_the_peer_port()
    {
        var @namespace = await server.NewNamespaceAsync();
        var clusters = new Clusters(server, @namespace);
        await using var running = await RunningOperator.StartAsync(server, @namespace);
        await clusters.CreateAsync("sample", spec => spec.NetworkPolicy = new() { Enabled = true });
        const string Trusted = "raft raft.io/agent raft-operator";
        await WaitAsync($"2380: {Trusted}; 2379: all; 2381: all");

        await clusters.PatchAsync(
            "sample", """{"spec": {"networkPolicy": {"clients": [{"ipBlock": {"cidr": "192.0.2.0/24"}}], "metrics": []}}}""");
        await WaitAsync($"2380: {Trusted}; 2379: {Trusted} 192.0.2.0/24; 2381: {Trusted}");

        await clusters.PatchAsync("sample", """{"spec": {"networkPolicy": null}}""");
        await WaitAsync("");

        Task WaitAsync(string expected) => Until.TrueAsync($"the rules are '{expected}'", async () => expected == string.Join(
            "; ",
            from policy in (await server.Admin.NetworkingV1.ListNamespacedNetworkPolicyAsync(@namespace)).Items
            from rule in policy.Spec.Ingress
            select $"{rule.Ports.Single().Port.Value}: {string.Join(' ', rule.FromProperty?.Select(Describe) ?? ["all"])}"));
    }

    private static string Describe(V1NetworkPolicyPeer peer) =>
        peer.IpBlock?.Cidr ?? peer.PodSelector.MatchLabels?["app.kubernetes.io/name"] ?? peer.PodSelector.MatchExpressions[0].Key;
}
