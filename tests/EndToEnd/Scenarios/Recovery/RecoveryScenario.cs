// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using Raft.EndToEnd.Tests.Backups;
using Raft.EndToEnd.Tests.Environment;
using Raft.EndToEnd.Tests.Workload;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>Provides the steps that the scenarios share, and deletes the resources that a scenario has created.</summary>
[Collection(nameof(SampleCluster))]
public abstract class RecoveryScenario(SampleCluster shared) : IAsyncLifetime
{
    internal const string Namespace = EndToEndEnvironment.Namespace;
    internal const string References = "clusterRef: {name: sample}, storeRef: {name: backups}";

    private readonly List<RaftClusterUnderTest> _clusters = [];
    private SwiftBucket? _bucket;

    internal static bool IsLong => System.Environment.GetEnvironmentVariable("LONG") == "1";

    internal static TimeSpan Timeout => CustomResource.Timeout;

    internal EndToEndEnvironment Environment => shared.Environment;

    internal KubernetesAccess Kubernetes => Environment.Kubernetes;

    internal RaftClusterUnderTest Sample => shared.Cluster;

    internal CustomResource Store => new(Kubernetes, "RaftBackupStore", "backups");

    internal CustomResource Schedule => new(Kubernetes, "RaftBackupSchedule", "sample");

    internal Guide BackupGuide => new(Environment, "back-up-and-restore");

    public virtual async ValueTask InitializeAsync() => await shared.EnsureCreatedAsync();

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await using var bucket = _bucket;
        if (TestContext.Current.TestState is { Result: TestResult.Failed } state)
        {
            var failure = new InvalidOperationException(string.Join('\n', state.ExceptionMessages ?? []));
            await new Diagnostics(Environment).WriteReportAsync(TestContext.Current.TestMethod!.MethodName, failure);
            await DiscardSampleAsync();
        }

        // A RaftUser's Secret outlives its cluster.
        await Sample.KubectlAsync("delete", "raftusers", "--all");
        await Task.WhenAll([DeleteBackupsAsync(), .. _clusters.Select(cluster => cluster.DeleteWithRetainedVolumesAsync())]);
    }

    /// <summary>Deletes the sample cluster, so that the next scenario starts with a new one.</summary>
    internal Task DiscardSampleAsync() => shared.DeleteAsync();

    /// <summary>Replaces the sample cluster, which contains the writes of earlier scenarios, with an empty one.</summary>
    internal async Task RecreateSampleAsync()
    {
        await shared.DeleteAsync();
        await shared.EnsureCreatedAsync();
    }

    internal CustomResource Resource(RaftClusterUnderTest cluster) => new(Kubernetes, "RaftCluster", cluster.Name);

    internal CustomResource Backup(string name) => new(Kubernetes, "RaftBackup", name);

    /// <summary>Registers a cluster for deletion after the scenario, without creating it.</summary>
    internal RaftClusterUnderTest Track(string name)
    {
        _clusters.Add(new RaftClusterUnderTest(Environment, name));
        return _clusters[^1];
    }

    internal async Task<SwiftBucket> CreateSwiftStoreAsync(string settings = "")
    {
        var address = await Kubernetes.Machine.GetHostAddressAsync();
        _bucket = await SwiftBucket.CreateAsync(await shared.GetSwiftAsync(), address);
        await Kubernetes.ApplyAsync(_bucket.SecretManifest);
        await Store.ApplyAsync($"{_bucket.StoreSpec}, {settings}");
        await Store.WaitForConditionAsync("Reachable");
        return _bucket;
    }

    /// <summary>Takes a backup without verifying it, and returns its status.</summary>
    internal async Task<JsonNode> BackUpAsync(string name)
    {
        await Backup(name).ApplyAsync($"{References}, verify: false");
        return await Backup(name).WaitForConditionAsync("Completed");
    }

    /// <summary>
    /// Creates a one-member cluster from a backup, or changes its source. Keeps the history, so that hashes can be compared.
    /// </summary>
    internal Task StartRestoreAsync(RaftClusterUnderTest cluster, string source) =>
        Kubernetes.ApplyAsync($"{cluster.Manifest(1)}\n  bootstrap:\n    backup: {{bumpRevision: 0, {source}}}");

    /// <summary>Waits for a restore, and checks that the cluster has exactly the history of the sample cluster up to the backup.</summary>
    internal async Task AssertRestoredAsync(RaftClusterUnderTest cluster, JsonNode backup)
    {
        await cluster.WaitUntilStableAsync(1);
        var revision = (long)backup["position"]!["revision"]!;
        var restored = await cluster.Membership.LeaderAsync();
        Assert.Equal(revision, (await restored.Maintenance.StatusAsync(new())).Header.Revision);
        Assert.Null(await Verification.HashDifferenceAsync([await Sample.Membership.LeaderAsync(), restored], revision));
    }

    /// <summary>Checks that all members of a restored cluster contain the given writes, and that the cluster accepts new ones.</summary>
    internal static async Task AssertContainsAsync(
        string scenario, RaftClusterUnderTest cluster, int replicas, IReadOnlyDictionary<string, string> writes)
    {
        Assert.NotEmpty(writes);
        cluster.Expect(writes);
        (await cluster.UnderLoadAsync(scenario, _ => Task.CompletedTask, () => cluster.WaitUntilStableAsync(replicas))).LostNothing();
    }

    /// <summary>Runs an action while clients write to the sample cluster, and checks that no acknowledged write is lost.</summary>
    internal async Task<ScenarioOutcome> UnderLoadAsync(string scenario, Func<WritingClient, Task> action) =>
        (await Sample.UnderLoadAsync(scenario, action, () => Sample.WaitUntilStableAsync(3))).LostNothing();

    /// <summary>Returns the writes that have been acknowledged so far, as soon as the archive contains them.</summary>
    internal async Task<Dictionary<string, string>> WaitUntilArchivedAsync()
    {
        var writes = Sample.Acknowledged.ToDictionary();
        var now = DateTime.UtcNow;
        await Schedule.WaitAsync($"an archive up to {now:O}", status => (DateTime?)status["recoverable"]?["to"] > now);
        return writes;
    }

    private async Task DeleteBackupsAsync()
    {
        foreach (var kind in new[] { "raftbackupschedules", "raftbackups", "raftbackupstores" })
            await Sample.KubectlAsync("delete", kind, "--all");
        await Sample.KubectlAsync("delete", "pvc/backups", "secret/swift", "secret/keys", "--ignore-not-found");
    }
}
