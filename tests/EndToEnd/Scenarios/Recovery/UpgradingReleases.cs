// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using k8s;
using k8s.Models;
using Raft.EndToEnd.Tests.Backups;
using Raft.EndToEnd.Tests.Environment;
using Raft.EndToEnd.Tests.Workload;
using Raft.KeyValue.Ports;
using Raft.Protocol;
using Raft.Storage;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>Upgrades the operator and a cluster from the previous release. An earlier cluster must come to no harm.</summary>
[Trait("Needs", "releases")]
public sealed class UpgradingReleases(SampleCluster shared) : RecoveryScenario(shared)
{
    /// <summary>Release 0.8.0. <c>run.sh</c> builds the images of the commits in this file.</summary>
    private const string Earlier = "d1d51d7a";

    /// <summary>Release 0.9.0.</summary>
    private const string Previous = "59852b6a";

    /// <summary>The highest cluster version of the previous release.</summary>
    private const int ReleasedVersion = 10;

    private string Current => Environment.FirstTag;

    private CustomResource Cluster => Resource(Sample);

    /// <summary>Each scenario creates its own cluster, and a failed one may have left an old operator.</summary>
    public override async ValueTask InitializeAsync()
    {
        await Environment.Operator.InstallAsync();
        await DiscardSampleAsync();
    }

    [Fact]
    public async Task Upgrades_the_operator_and_the_members_with_a_rollback_halfway()
    {
        await Environment.Operator.InstallReleasedAsync(Previous);
        await CreateReleasedAsync();
        await CreateSwiftStoreAsync();
        await Schedule.ApplyAsync($"{References}, schedule: '@yearly', archiving: {{enabled: true}}");
        await Schedule.WaitForConditionAsync("Archiving");
        var oldBackup = (string?)(await Schedule.WaitForConditionAsync("Verified"))["lastCompleted"];
        await using var streams = await StreamingClient.StartAsync(Sample.Membership);

        await ChangeAsync($"upgrade the operator from {Previous}", Previous, async () =>
        {
            await Environment.Operator.InstallAsync();
            await Sample.WaitUntilStableAsync(3, Previous);
            await BackUpAsync("old-members");
            await WaitUntilArchivedAsync();
        });
        await ChangeAsync($"upgrade from {Previous}, and roll back halfway", Previous, async () =>
        {
            await UseVersionAsync(Current);
            var halfway = await Cluster.WaitAsync("a verified canary", status => (string?)status["upgrade"]?["state"] == "Rolling");
            Assert.True((bool)halfway["upgrade"]!["rollbackPossible"]!);
            await Until.TrueAsync("two pods are upgraded", Timeout, async () => await CountPodsAsync(Current) >= 2);
            await UseVersionAsync(Previous);
        });
        await ChangeAsync($"upgrade from {Previous} after a backup", Current, async () =>
        {
            await Sample.PatchAsync($$"""{"version": "{{Current}}", "updates": {"backupStoreRef": {"name": "backups"} } }""");
            var done = await Cluster.WaitAsync("a higher cluster version", status => (int?)status["clusterVersion"] > ReleasedVersion);
            Assert.False((bool)done["upgrade"]!["rollbackPossible"]!);
            await Backup((string)done["upgrade"]!["backup"]!).WaitForConditionAsync("Completed");
        });
        await streams.VerifyAsync();

        var leader = await Sample.Membership.LeaderAsync();
        var revision = (await leader.KeyValue.PutAsync(new() { Key = ByteString.CopyFromUtf8("after") })).Header.Revision - 1;
        var writes = await WaitUntilArchivedAsync();
        var restored = Track("restored");
        await StartRestoreAsync(restored, $"name: {oldBackup}, target: {{revision: {revision}}}");
        await restored.WaitUntilStableAsync(1);
        var copy = await restored.Membership.LeaderAsync();
        Assert.Null(await Verification.HashDifferenceAsync([leader, copy], revision));
        Assert.Empty((await copy.KeyValue.RangeAsync(new() { Key = ByteString.CopyFromUtf8("after") })).Kvs);
        await AssertContainsAsync("restore to a point after the upgrade from a backup before it", restored, 1, writes);
    }

    [Fact]
    public async Task Upgrades_a_release_and_rolls_back_to_it()
    {
        await Environment.Operator.InstallReleasedAsync(Previous);
        await CreateReleasedAsync();
        await using var streams = await StreamingClient.StartAsync(Sample.Membership);

        await ChangeAsync($"upgrade the operator from {Previous}", Previous, () => Environment.Operator.InstallAsync());

        await Sample.PatchAsync("""{"updates": {"holdClusterVersion": true}}""");
        await ChangeAsync($"upgrade from {Previous}, and keep the version", Current, () => UseVersionAsync(Current));
        await ChangeAsync($"roll back to {Previous}", Previous, () => UseVersionAsync(Previous));
        await ChangeAsync($"upgrade from {Previous}", Current, async () =>
        {
            await Sample.PatchAsync($$"""{"version": "{{Current}}", "updates": null}""");
            await Cluster.WaitAsync("the latest cluster version", status => (uint?)status["clusterVersion"] == ClusterVersion.Latest);
        });

        await Cluster.WaitAsync("no rollback is possible", status => (bool?)status["upgrade"]?["rollbackPossible"] == false);
        await streams.VerifyAsync();
    }

    [Fact]
    public async Task Upgrading_the_operator_restarts_no_pod_and_never_empties_the_Service()
    {
        await VolumeMoves.CreateOtherClassAsync(Environment);
        await Environment.Operator.InstallReleasedAsync(Previous);
        await CreateReleasedAsync();
        var idle = Track("idle");
        await idle.CreateAsync(1, Previous);
        var before = await ListIdleObjectsAsync();

        await ChangeAsync($"upgrade the operator from {Previous} during a move and a held upgrade", Previous, async () =>
        {
            await VolumeMoves.SetClassAsync(Sample, VolumeMoves.OtherClass);
            await Until.TrueAsync("the temporary pod exists", Timeout, async () => await CountPodsAsync(Previous) == 4);
            await Sample.PatchAsync($$"""{"version": "{{Current}}", "updates": {"hold": true} }""");
            var upgrading = UpgradeAsync();
            await Until.TrueAsync("the move has ended", 2 * Timeout, async () =>
            {
                var endpoints = await Kubernetes.Client.CoreV1.ReadNamespacedEndpointsAsync("sample-client", Namespace);
                Assert.NotEmpty(endpoints.Subsets.SelectMany(subset => subset.Addresses ?? []));
                return upgrading.IsCompleted;
            });
            await upgrading;
        });

        Assert.Equal((before, 3), (await ListIdleObjectsAsync(), await CountPodsAsync(Previous)));
        Assert.DoesNotContain("with the current template", await Sample.KubectlAsync(
            "get", "events", $"--field-selector=involvedObject.uid={(await Sample.ResourceAsync())["metadata"]!["uid"]}"));

        // The new template also works with the old image, and without an operator.
        await Sample.PatchAsync($$"""{"version": "{{Previous}}", "updates": null, "podLabels": {"a": "b"} }""");
        await Sample.WaitUntilStableAsync(3, Previous);
        await Environment.Operator.UninstallAsync();
        await Sample.KubectlAsync("delete", "pod", "sample-1");
        await Until.NoProblemAsync("the voter is ready", Timeout, stop => Sample.Membership.GetProblemAsync(3, stop));
        await Environment.Operator.InstallAsync();

        async Task UpgradeAsync()
        {
            await Environment.Operator.InstallAsync();
            await Sample.WaitUntilStableAsync(3, Previous);
        }

        Task<string> ListIdleObjectsAsync() => idle.KubectlAsync(
            "get", "pods,statefulsets", "--selector=raft.io/cluster=idle", "-o=custom-columns=:metadata.uid,:metadata.generation");
    }

    /// <summary>A promotion from etcd stays open until a user has confirmed the stop.</summary>
    [Fact]
    public async Task Upgrading_the_operator_during_a_promotion_restarts_no_member()
    {
        await Environment.Operator.InstallReleasedAsync(Previous);
        var moved = Track("moved");
        await using var etcd = await SourceEtcd.StartAsync(Kubernetes);
        await etcd.Connection.KeyValue.PutAsync(new() { Key = ByteString.CopyFromUtf8("before"), Value = ByteString.CopyFromUtf8("1") });
        var guide = new Guide(Environment, "migrate-from-etcd") { Variables = { ["SOURCE_URL"] = etcd.Url, ["RAFT_VERSION"] = Previous } };
        await guide.RunAsync("Start the standby");
        await moved.PatchAsync("""{"bootstrap": {"follow": {"promotionTimeoutSeconds": 600} } }""");
        await moved.WaitUntilStableAsync(3, Previous);
        await guide.RunAsync("Freeze etcd");
        var before = await ListPodsAsync();

        await Environment.Operator.InstallAsync();
        await WaitForNewOperatorAsync(moved);
        await etcd.StopAsync();
        await guide.RunAsync("Complete the promotion");

        await moved.WaitUntilStableAsync(3, Previous);
        Assert.Equal((before, "before\n1\n"), (await ListPodsAsync(), await moved.PluginAsync("get", "before")));

        Task<string> ListPodsAsync() => moved.KubectlAsync(
            "get", "pods,statefulsets", "--selector=raft.io/cluster=moved", "-o=custom-columns=:metadata.uid,:metadata.generation");
    }

    [Fact]
    public async Task Upgrading_the_operator_after_a_promotion_restarts_and_blocks_neither_cluster()
    {
        await Environment.Operator.InstallReleasedAsync(Previous);
        var standby = Track("standby");
        await Sample.CreateAsync(1);
        await Kubernetes.ApplyAsync($$"""
            {{standby.Manifest(1)}}
              bootstrap: {follow: {endpoints: ["https://sample-client:2379"], tlsSecretRef: {name: sample-client-tls} } }
            """);
        await Resource(standby).WaitAsync("the comparison", status => (bool?)status["standby"]?["compared"] == true);
        await Resource(standby).WaitForConditionAsync("Ready");
        await standby.PluginAsync("promote", "--yes");
        await Resource(Sample).WaitForConditionAsync("Following", "False", "Frozen");
        var before = await ListObjectsAsync();

        await Environment.Operator.InstallAsync();
        await WaitForNewOperatorAsync(standby);
        await Sample.KubectlAsync("wait", "--for=create", "secret/sample-freeze-record", "--timeout=2m");
        await Until.TrueAsync("the promotion is recorded", Timeout, async () =>
            (await standby.KubectlAsync("get", "pvc/data-standby-0", "-o=yaml")).Contains("source: sample/", StringComparison.Ordinal));

        await standby.PluginAsync("put", "after", "1");
        await Task.WhenAll(Resource(standby).WaitForConditionAsync("Ready"), Resource(Sample).WaitForConditionAsync("Ready"));
        Assert.Equal(before, await ListObjectsAsync());

        Task<string> ListObjectsAsync() => standby.KubectlAsync(
            "get", "pods,statefulsets", "--selector=raft.io/cluster in (sample,standby)",
            "-o=custom-columns=:metadata.uid,:metadata.generation");
    }

    [Fact]
    public async Task A_canary_that_does_not_start_or_has_different_data_stops_the_rollout()
    {
        await CreateReleasedAsync();
        await (await Sample.Membership.LeaderAsync()).KeyValue.PutAsync(
            new() { Key = ByteString.CopyFromUtf8("fact"), Value = ByteString.CopyFromUtf8("right") });

        await ChangeAsync("roll back a canary that does not start", Previous, async () =>
        {
            await UseVersionAsync("missing");
            await AssertStoppedAsync("CanaryNotReady", "missing");
            await Sample.PatchAsync("""{"updates": {"autoRollback": true, "canaryTimeoutSeconds": 10}}""");
            await Cluster.WaitForConditionAsync("UpgradeBlocked", reason: "RolledBack");
        });
        await ChangeAsync("stop at a canary with different data", Previous, async () =>
        {
            await UpgradeWithFalsifiedCanaryAsync();
            await AssertStoppedAsync("CanaryDataDiffers", Current);
            await Cluster.WaitForConditionAsync("Progressing", reason: "Upgrade", message: "has stopped");

            // The outvoted canary has been replaced, and a stopped upgrade gives no new pod its version.
            Assert.Equal(3, await CountPodsAsync(Previous));
            await Sample.PatchAsync($$"""{"version": "{{Previous}}", "serverOptions": null}""");
        });
    }

    [Fact]
    public async Task A_held_cluster_of_a_release_upgrades_only_after_it_has_reached_the_version_of_that_release()
    {
        await Environment.Operator.InstallReleasedAsync(Previous);
        await Kubernetes.ApplyAsync($"{Sample.Manifest(3, Previous)}\n  updates: {{holdClusterVersion: true}}");
        await Sample.WaitUntilStableAsync(3, Previous);
        var before = await ListObjectsAsync();

        await ChangeAsync($"refuse to upgrade a held cluster of {Previous}, and end the hold", Previous, async () =>
        {
            await Environment.Operator.InstallAsync();
            await WaitForNewOperatorAsync(Sample);
            await UseVersionAsync(Current);
            await Cluster.WaitForConditionAsync(
                "UpgradeBlocked", reason: "ClusterVersionTooOld", message: $"to {Previous}, remove spec.updates.holdClusterVersion");
            await Sample.PatchAsync($$"""{"version": "{{Previous}}", "updates": null}""");
            await WaitForReleasedVersionAsync();
        });

        Assert.Equal(before, await ListObjectsAsync());
        await ChangeAsync($"upgrade from {Previous} after the hold", Current, () => UseVersionAsync(Current));

        Task<string> ListObjectsAsync() => Sample.KubectlAsync(
            "get", "pods,statefulsets", "--selector=raft.io/cluster=sample", "-o=custom-columns=:metadata.uid,:metadata.generation");
    }

    /// <summary>The StatefulSet of that operator lacks settings that this one adds.</summary>
    [Fact]
    public async Task A_cluster_of_an_earlier_release_keeps_its_pods_and_says_how_to_upgrade()
    {
        await Environment.Operator.InstallReleasedAsync(Earlier);
        await Sample.CreateAsync(3, Earlier);
        await Cluster.WaitAsync("the release's cluster version", status => (uint?)status["clusterVersion"] == ClusterVersion.OldestManaged);
        var before = await ListPodsAsync();

        await ChangeAsync($"refuse to upgrade a cluster of {Earlier}", Earlier, async () =>
        {
            await Environment.Operator.InstallAsync();
            await WaitForNewOperatorAsync(Sample);
            await UseVersionAsync(Current);
            await Cluster.WaitForConditionAsync("UpgradeBlocked", reason: "ClusterVersionTooOld", message: "set spec.version to 0.9.0");
            await UseVersionAsync(Earlier);
        });

        Assert.Equal(before, await ListPodsAsync());
        Assert.Contains("RAFT_SHUTDOWN_DELAY", await Sample.KubectlAsync("get", "statefulset/sample", "-o=yaml"), StringComparison.Ordinal);

        Task<string> ListPodsAsync() =>
            Sample.KubectlAsync("get", "pods", "--selector=raft.io/cluster=sample", "-o=custom-columns=:metadata.uid");
    }

    private async Task ChangeAsync(string scenario, string version, Func<Task> change) =>
        (await Sample.UnderLoadAsync(scenario, _ => change(), () => Sample.WaitUntilStableAsync(3, version))).LostNothing().FailedNoWrite();

    /// <summary>A release starts a cluster at a lower version, which the operator then raises.</summary>
    private async Task CreateReleasedAsync()
    {
        await Sample.CreateAsync(3, Previous);
        await WaitForReleasedVersionAsync();
    }

    private async Task WaitForReleasedVersionAsync() =>
        await Cluster.WaitAsync("the release's cluster version", status => (int?)status["clusterVersion"] == ReleasedVersion);

    /// <summary>Helm returns before the old operator has stopped, so only a later change shows that the new one acts.</summary>
    private async Task WaitForNewOperatorAsync(RaftClusterUnderTest cluster)
    {
        await Until.TrueAsync("the old operator has stopped", Timeout, async () =>
        {
            var pods = await Kubernetes.Client.CoreV1.ListNamespacedPodAsync(
                OperatorRelease.Namespace, labelSelector: OperatorRelease.Selector);
            return !pods.Items.Any(pod => pod.Spec.Containers[0].Image.Split(':')[^1] is Earlier or Previous);
        });
        await cluster.PatchAsync("""{"updates": {"canaryTimeoutSeconds": 601}}""");
        await Resource(cluster).GetStatusAsync();
    }

    private Task UseVersionAsync(string version) => Sample.PatchAsync($$"""{"version": "{{version}}"}""");

    private async Task<int> CountPodsAsync(string version) =>
        (await Sample.Membership.PodsAsync()).Count(pod => pod.Spec.Containers[0].Image.EndsWith(version, StringComparison.Ordinal));

    private async Task AssertStoppedAsync(string reason, string version)
    {
        await Cluster.WaitForConditionAsync("UpgradeBlocked", reason: reason);
        await Cluster.WaitForConditionAsync("Available");
        Assert.InRange(await CountPodsAsync(version), 0, 1);
        Assert.Equal(2, await CountPodsAsync(Previous));
    }

    /// <summary>Changes a value while the canary waits for a node. The member's own check is off, as it is for large stores.</summary>
    private async Task UpgradeWithFalsifiedCanaryAsync()
    {
        Assert.SkipUnless(await Kubernetes.Machine.GetImplementationAsync() == "plain", "the volumes must be on this machine");
        foreach (var member in Sample.Membership.Reachable())
            await member.Maintenance.DefragmentAsync(new()); // flushes the store
        await Kubernetes.KubectlAsync("cordon", "--selector=kubernetes.io/hostname");
        try
        {
            await Sample.PatchAsync(
                $$"""{"version": "{{Current}}", "updates": null, "serverOptions": {"extraFlags": {"initial-corrupt-check": "false"} } }""");
            await Until.TrueAsync("the canary is pending", Timeout, async () => await CountPodsAsync(Current) == 1);
            var canary = (await Sample.Membership.PodsAsync()).Single(pod => pod.Spec.NodeName is null);
            var claim = await Kubernetes.Client.CoreV1.ReadNamespacedPersistentVolumeClaimAsync($"data-{canary.Name()}", Namespace);
            var volume = await Kubernetes.Client.CoreV1.ReadPersistentVolumeAsync(claim.Spec.VolumeName);
            var path = Path.Combine(volume.Spec.Local.Path, "data");
            using (var directory = DataDirectory.Open(path))
            using (var store = directory.OpenStore(new()))
            {
                var (batch, version) = (new OrderedBatch(), store.Get("kfact"u8)!);
                "wrong"u8.CopyTo(version.AsSpan(version.AsSpan().IndexOf("right"u8)));
                batch.Put("kfact"u8.ToArray(), version);
                store.Write(batch);
                await store.FlushAsync();
            }

            await Command.RunAsync("chown", ["-R", $"--reference={path}", path]);
        }
        finally
        {
            await Kubernetes.KubectlAsync("uncordon", "--selector=kubernetes.io/hostname");
        }
    }
}
