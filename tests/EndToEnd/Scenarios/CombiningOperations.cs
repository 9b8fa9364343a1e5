// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.EndToEnd.Tests.Environment;
using static Raft.EndToEnd.Tests.VolumeMoves;

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Starts one operation during another, under writes.</summary>
public sealed class CombiningOperations(EndToEndEnvironment environment) : IAsyncLifetime
{
    private readonly RaftClusterUnderTest _cluster = new(environment, "combined");

    public async ValueTask InitializeAsync()
    {
        await CreateOtherClassAsync(environment);
        await _cluster.CreateAsync(3);
    }

    public async ValueTask DisposeAsync() => await _cluster.DeleteWithRetainedVolumesAsync();

    [Fact]
    [Trait("Duration", "quick")]
    public async Task A_move_does_not_release_a_held_upgrade()
    {
        await _cluster.PatchAsync($$"""{"version": "{{environment.SecondTag}}", "updates": {"hold": true} }""");

        await ChangeAsync("move while an upgrade is held", () => SetClassAsync(_cluster, OtherClass));

        Assert.Equal([OtherClass, OtherClass, OtherClass], await ReadClaimsAsync(_cluster, "spec.storageClassName"));
        Assert.Equal(3, await CountPodsAsync(environment.FirstTag));
    }

    [Fact]
    public Task A_cluster_that_is_parked_while_its_canary_fails_wakes_with_its_image() => ChangeAsync("park a failing canary", async () =>
    {
        await _cluster.PatchAsync("""{"version": "missing"}""");
        await WaitUntilTrueAsync("UpgradeBlocked");
        await _cluster.PatchAsync("""{"hibernated": true}""");
        await WaitUntilTrueAsync("Hibernated");
        await _cluster.PatchAsync("""{"hibernated": false}""");

        await WaitUntilTrueAsync("UpgradeBlocked");
        await WaitUntilTrueAsync("Available");
        Assert.Equal(2, await CountPodsAsync(environment.FirstTag));
        await _cluster.PatchAsync($$"""{"version": "{{environment.FirstTag}}"}""");
    });

    [Fact]
    public async Task A_move_without_a_spare_node_blocks_no_eviction_and_proceeds_in_place_after_an_approval()
    {
        await _cluster.PatchAsync("""{"placement": {"requireSpread": "Zones"}}""");
        await _cluster.WaitUntilStableAsync(3);
        var claims = await ReadClaimsAsync(_cluster, "metadata.uid");

        await ChangeAsync("move without a spare node, evict a pod, and revert", async () =>
        {
            await SetClassAsync(_cluster, OtherClass);
            await WaitForAsync(_cluster, "MovingVolumes", moving => (string?)moving["reason"] == "MemberCannotStart");
            var node = (await _cluster.Membership.PodsAsync()).Single(pod => pod.Metadata.Name == "combined-2").Spec.NodeName;
            try
            {
                await _cluster.KubectlAsync("drain", node, "--pod-selector=raft.io/cluster=combined", "--timeout=60s");
            }
            finally
            {
                await _cluster.KubectlAsync("uncordon", node);
            }

            await WaitUntilTrueAsync("Stalled");
            await SetClassAsync(_cluster, null);
        });
        Assert.Equal(claims, await ReadClaimsAsync(_cluster, "metadata.uid"));

        await ChangeAsync("move in place", async () =>
        {
            var plan = await _cluster.PluginAsync("plan", "--set", $"spec.storage.storageClassName={OtherClass}");
            await _cluster.KubectlAsync(Regex.Match(plan, "kubectl (annotate .*)").Groups[1].Value.Split(' '));
            await SetClassAsync(_cluster, OtherClass);
        });
        Assert.Equal([OtherClass, OtherClass, OtherClass], await ReadClaimsAsync(_cluster, "spec.storageClassName"));
        Assert.DoesNotContain("volume-trial", await _cluster.KubectlAsync("get", "pods,pvc"));
    }

    [Fact]
    public async Task A_cluster_that_is_recreated_without_its_storage_settings_keeps_its_volumes()
    {
        await _cluster.DeleteAsync();
        await ApplyAsync($"  storage: {{size: 10Gi, storageClassName: {OtherClass}, retention: {{whenDeleted: Retain}} }}\n");
        await _cluster.WaitUntilStableAsync(3);
        var claims = await ReadClaimsAsync(_cluster, "metadata.uid");

        await ChangeAsync("recreate without spec.storage", async () =>
        {
            await _cluster.KubectlAsync("delete", "raftcluster", _cluster.Name, "--cascade=foreground");
            await ApplyAsync("");
        });

        Assert.Equal(claims, await ReadClaimsAsync(_cluster, "metadata.uid"));

        Task ApplyAsync(string storage) =>
            environment.Kubernetes.ApplyAsync(Regex.Replace(_cluster.Manifest(3), @"  storage:\n(    .*\n)+", storage));
    }

    [Fact]
    public async Task Five_moves_keep_the_spread_and_the_Service_has_no_learner_or_removed_member()
    {
        await _cluster.DistributeMembersAsync();
        await StartClientPodAsync();

        var changing = MoveAndScaleInAsync();
        var log = "";
        for (var round = 0; !changing.IsCompleted; round++)
        {
            // The command uses etcd's Go client for a minute, with 50 connections. It also fails if the machine is slow.
            var load = $"kubectl exec -n {EndToEndEnvironment.Namespace} writer -- /etcdctl check perf --prefix=/{round}/";
            log += await Command.RunAsync("sh", ["-c", $"{load} 2>&1; true"]);
        }

        await changing;
        await _cluster.KubectlAsync("delete", "pod", "writer", "--wait=false");
        await File.WriteAllTextAsync(Repository.Find("artifacts/e2e/go-client.log"), log);
        Assert.Contains("writes/s", log);
        Assert.DoesNotMatch("has been removed|learner", log);

        async Task MoveAndScaleInAsync()
        {
            for (var move = 1; move <= 5; move++)
            {
                await ChangeAsync($"move {move} of 5", () => SetClassAsync(_cluster, move % 2 == 1 ? OtherClass : "standard"));
                Assert.Equal(3, (await _cluster.Membership.PodsAsync()).DistinctBy(pod => pod.Spec.NodeName).Count());
            }

            await _cluster.ScaleAsync(1);
            await _cluster.WaitUntilStableAsync(1);
        }
    }

    private async Task ChangeAsync(string scenario, Func<Task> change) =>
        (await _cluster.UnderLoadAsync(scenario, _ => change(), () => WaitUntilMovedAsync(_cluster, 3))).LostNothing();

    private Task WaitUntilTrueAsync(string type) => WaitForAsync(_cluster, type, condition => (string?)condition["status"] == "True");

    private async Task<int> CountPodsAsync(string version) =>
        (await _cluster.Membership.PodsAsync()).Count(pod => pod.Spec.Containers[0].Image.EndsWith(version, StringComparison.Ordinal));

    private async Task StartClientPodAsync()
    {
        await environment.Kubernetes.ApplyAsync($$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: writer, namespace: {{EndToEndEnvironment.Namespace}} }
            spec:
              securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault} }
              volumes: [{name: tls, secret: {secretName: combined-client-tls} }]
              containers:
              - name: etcdctl
                image: {{environment.Registry}}/raft-datastore:{{environment.FirstTag}}-etcdctl
                command: [/etcdctl, watch, idle]
                securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]} }
                volumeMounts: [{name: tls, mountPath: /tls}]
                env:
                - {name: ETCDCTL_ENDPOINTS, value: "https://combined-client.{{EndToEndEnvironment.Namespace}}.svc:2379"}
                - {name: ETCDCTL_CACERT, value: /tls/ca.crt}
                - {name: ETCDCTL_CERT, value: /tls/tls.crt}
                - {name: ETCDCTL_KEY, value: /tls/tls.key}
            """);
        await _cluster.KubectlAsync("wait", "--for=condition=Ready", "pod/writer", "--timeout=120s");
    }
}
