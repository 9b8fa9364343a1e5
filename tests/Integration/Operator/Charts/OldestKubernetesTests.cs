// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests.Charts;

public sealed class OldestKubernetesTests
{
    [Fact]
    public async Task Both_charts_install_on_Kubernetes_1_20()
    {
        await using var server = new ApiServer { Binaries = Path.Combine(Tool.Cache, "conda-forge", "kube-apiserver") };
        await server.InitializeAsync(); // installs the operator's chart

        await Helm.RunAsync("install", "old", Repository.Find("charts/raft-cluster"), "--kubeconfig", server.Kubeconfig);

        Assert.Contains("v1.20.", await server.KubectlAsync(["get", "--raw", "/version"]), StringComparison.Ordinal);
        Assert.Contains("raftcluster.raft.io/old", await server.KubectlAsync(["get", "raftclusters", "-o", "name"]), StringComparison.Ordinal);
    }
}
