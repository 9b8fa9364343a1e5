// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests;

/// <summary>Kubernetes 1.20 has no policy/v1, and ignores the validation rules of the CRDs, so the operator must enforce them.</summary>
public sealed class OldestKubernetesTests
{
    [Fact]
    public async Task Both_charts_install_and_the_operator_refuses_to_disable_TLS()
    {
        await using var server = new ApiServer { Binaries = Path.Combine(Tool.Cache, "conda-forge", "kube-apiserver") };
        await server.InitializeAsync(); // installs the operator's chart
        Assert.Contains("v1.20.", await server.KubectlAsync(["get", "--raw", "/version"]), StringComparison.Ordinal);
        await Helm.RunAsync("install", "old", Repository.Find("charts/raft-cluster"), "--kubeconfig", server.Kubeconfig);

        var space = await server.NewNamespaceAsync();
        var clusters = new Clusters(server, space);
        await using var running = await RunningOperator.StartAsync(server, space);
        await clusters.CreateAsync("db");
        await Until.TrueAsync("the StatefulSet and the disruption budget exist", async () =>
            await StatefulSetAsync() is not null && await server.KubectlAsync(["get", "pdb", "--namespace", space, "-o", "name"]) != "");
        var before = (await StatefulSetAsync())!.Metadata.Generation;

        await clusters.PatchAsync("db", """{"spec":{"tls":{"enabled":false},"version":"v2"}}""");
        await Until.TrueAsync("a condition reports the problem", async () =>
            Clusters.Condition(await clusters.GetAsync("db"), ConditionTypes.SpecValid) == "False");
        await Until.TrueAsync("an event reports the problem", async () =>
            (await server.Admin.CoreV1.ListNamespacedEventAsync(space)).Items
                .Any(each => each.Type == "Warning" && each.Message.Contains("tls.enabled", StringComparison.Ordinal)));
        Assert.Equal(before, (await StatefulSetAsync())!.Metadata.Generation);

        await clusters.PatchAsync("db", """{"spec":{"tls":{"enabled":true}}}""");
        await Until.TrueAsync("the corrected spec is applied", async () =>
            (await StatefulSetAsync())!.Spec.Template.Spec.Containers[0].Image.EndsWith(":v2", StringComparison.Ordinal));

        async Task<V1StatefulSet?> StatefulSetAsync() =>
            (await server.Admin.AppsV1.ListNamespacedStatefulSetAsync(space)).Items.SingleOrDefault();
    }
}
