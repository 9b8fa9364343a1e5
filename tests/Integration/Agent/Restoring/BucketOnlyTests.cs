// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Releases;
using Raft.AgentApi;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Restoring;

/// <summary>Tests a recovery for which only the store is left.</summary>
public sealed class BucketOnlyTests
{
    private static readonly RestoreOrigin Optional = new RestoreOrigin.NewestBackup(RecoveryPoint.Latest, "default", "sample", null, true);

    [Fact]
    public async Task A_probe_from_another_namespace_lists_the_clusters_and_names_a_missing_key()
    {
        await using var scenario = await BackupScenario.StartAsync();
        scenario.Encryption = new(scenario.Bucket.CreateKeyFile(), []);
        var backup = await scenario.BackUpAsync("first");
        await using (var archiver = scenario.StartArchiver())
            await archiver.WaitUntilAsync("a range is recoverable", progress => progress.RecoverableTo is not null);

        var found = Assert.Single(await ListAsync(scenario.Store));
        Assert.Equal((scenario.Location, 1, backup.Keys, backup.CompletedAt), (found.Cluster, found.Backups, found.Keys, found.Last));
        Assert.InRange(found.From!.Value, backup.CompletedAt, found.To!.Value);
        Assert.Equal(AgentFailureReason.KeyMissing, Assert.Single(await ListAsync(scenario.Store with { Encryption = null })).Problem);
        Assert.Empty(await ListAsync(scenario.Store with { Prefix = "team" }));

        var asked = new Dictionary<string, string> { ["same"] = scenario.Location.Name, ["other"] = "other" };
        var probe = new ProbeTask(scenario.Store, scenario.Location.Namespace) { NewClusters = asked };
        var answers = (await scenario.SucceedAsync(probe)).Contents!.HasBackups!;
        Assert.Equal((true, false), (answers["same"], answers["other"]));
        var elsewhere = (await scenario.SucceedAsync(probe with { Namespace = "other" })).Contents!;
        Assert.False(elsewhere.HasBackups!["same"]);
        Assert.Empty(elsewhere.Clusters); // a new cluster does not wait for a listing of other namespaces

        async Task<IReadOnlyList<StoredCluster>> ListAsync(StoreSettings store) =>
            (await scenario.SucceedAsync(new ProbeTask(store, "other"))).Contents!.Clusters;
    }

    [Fact]
    public void A_long_list_is_cut_to_fit_into_a_result()
    {
        var cluster = new StoredCluster(new(new string('n', 63), new string('c', 40), "c1"), 1, default, default);

        var json = AgentProtocol.Encode(new AgentResult { Contents = new([.. Enumerable.Repeat(cluster, 50)], Omitted: 7) });

        var contents = AgentProtocol.TryDecodeResult(json)!.Contents!;
        Assert.InRange(json.Length, 3000, AgentProtocol.ResultBytesMax);
        Assert.Equal(57, contents.Clusters.Count + contents.Omitted);
    }

    [Fact]
    public async Task An_optional_restore_starts_empty_only_if_a_readable_store_has_nothing_under_the_name()
    {
        await using var scenario = await BackupScenario.StartAsync();
        scenario.Encryption = new(scenario.Bucket.CreateKeyFile(), []);
        await scenario.BackUpAsync("first");
        await using var member = await RestoreDestination.StartAsync();

        await scenario.FailAsync(member.CreateTask(scenario.Bucket.GetSettings("missing"), Optional), AgentFailureReason.BucketMissing);
        await scenario.FailAsync(member.CreateTask(scenario.Bucket.Settings, Optional), AgentFailureReason.KeyMissing);
        File.Delete(scenario.GetPath($"{scenario.Location}/full/first/manifest.json"));
        await scenario.FailAsync(member.CreateTask(scenario.Store, Optional), AgentFailureReason.BackupMissing);
        await member.AssertUninitializedAsync();

        Assert.True((await scenario.SucceedAsync(member.CreateTask(scenario.Store with { Prefix = "new" }, Optional))).StartedEmpty);
        await member.WaitUntilReadyAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_optional_restore_follows_a_restored_cluster_but_not_one_that_started_empty(bool wasRestored)
    {
        await using var scenario = await BackupScenario.StartAsync();
        var first = await scenario.BackUpAsync("first");
        await using var second = await RestoreDestination.StartAsync();
        var source = wasRestored ? scenario.Store : scenario.Store with { Prefix = "empty" };
        await scenario.SucceedAsync(second.CreateTask(source, Optional) with { BumpRevision = 1_000_000 });
        await second.WaitUntilReadyAsync();
        var location = new BackupLocation(scenario.Location with { ClusterId = $"{RestoreDestination.ClusterId:x}" }, "second");
        await scenario.SucceedAsync(new BackupTask(scenario.Store, location, BackupScenario.Access([second.Member])));
        await using var third = await RestoreDestination.StartAsync();

        var task = third.CreateTask(scenario.Store, Optional);
        if (wasRestored)
            Assert.Equal(location, BackupLocation.TryParse((await scenario.SucceedAsync(task)).Restore!.Uri));
        else
            await scenario.FailAsync(task, AgentFailureReason.InvalidTask, $"clusterId: {scenario.Location} ({first.Keys} keys");
    }

    [Fact]
    public async Task A_restore_authorizes_the_operator_and_names_the_oldest_backup()
    {
        await using var scenario = await BackupScenario.StartAsync();
        new Release(Release.Second).ExtractFixture(scenario.Cluster.Folder);
        var store = Release.Store(scenario.Cluster.Folder, "plain");
        await using var member = await RestoreDestination.StartAsync();
        await scenario.FailAsync(
            member.CreateTask(store, BackupScenario.Newest(new(Revision: 2))), AgentFailureReason.TargetUnreachable, "backup (2026-12-28");

        // Authentication is enabled at this revision.
        await scenario.SucceedAsync(member.CreateTask(store, BackupScenario.Newest(new(Revision: 40))) with { RootUser = "operator" });

        await member.WaitUntilReadyAsync();
        var auth = new Auth.AuthClient(member.Channel);
        Assert.Equal(["root"], (await auth.UserGetAsync(new() { Name = "operator" }, await SampleData.LogInAsync(member.Channel))).Roles);
        await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => auth.AuthenticateAsync(new() { Name = "operator" }).ResponseAsync);
    }
}
