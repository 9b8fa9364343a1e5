// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Scenarios;

public sealed class RefusingEvictions(EndToEndEnvironment environment)
{
    private const string Namespace = EndToEndEnvironment.Namespace;

    [Fact]
    public async Task A_drain_cannot_take_the_last_member_of_a_cluster_without_a_quorum()
    {
        var cluster = new RaftClusterUnderTest(environment, "last");
        try
        {
            await cluster.CreateAsync(3);
            if (await environment.Kubernetes.Machine.GetImplementationAsync() != "given")
            {
                var pods = await cluster.Membership.PodsAsync();
                Assert.All(pods, pod => Assert.Equal("true", pod.GetAnnotation("karpenter.sh/do-not-disrupt")));
            }

            await environment.Kubernetes.Machine.BlockPeersAsync(Namespace, "last-1");
            await environment.Kubernetes.Machine.BlockPeersAsync(Namespace, "last-2");
            await cluster.KubectlAsync("wait", "--for=jsonpath={.status.currentHealthy}=0", "pdb/last", "--timeout=2m");

            var refusal = await Assert.ThrowsAsync<CommandFailedException>(() => EvictAsync("last-0"));

            Assert.Contains("disruption budget", refusal.Message, StringComparison.Ordinal);
            await environment.Kubernetes.Machine.UnblockPeersAsync(Namespace, "last-1");
            await environment.Kubernetes.Machine.UnblockPeersAsync(Namespace, "last-2");
            await cluster.WaitUntilStableAsync(3);
            await cluster.KubectlAsync("wait", "--for=jsonpath={.status.disruptionsAllowed}=1", "pdb/last");
            await EvictAsync("last-0");
        }
        finally
        {
            await cluster.DeleteAsync();
        }
    }

    private static Task<string> EvictAsync(string pod) => Command.RunAsync(
        "kubectl", ["create", "--raw", $"/api/v1/namespaces/{Namespace}/pods/{pod}/eviction", "--filename=-"],
        input: $$$"""{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "{{{pod}}}"}}""");
}
