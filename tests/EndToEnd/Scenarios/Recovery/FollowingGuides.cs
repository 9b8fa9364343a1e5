// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Raft.EndToEnd.Tests.Backups;
using Raft.EndToEnd.Tests.Environment;
using Raft.EndToEnd.Tests.Workload;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>Runs the commands of the how-to guides. <see cref="LosingQuorum"/> runs the quorum guide.</summary>
public sealed class FollowingGuides(SampleCluster shared) : RecoveryScenario(shared)
{
    [Fact]
    [Trait("Duration", "quick")]
    public async Task The_backup_guide_restores_a_deleted_cluster()
    {
        await Sample.PatchAsync("""{"storage": {"retention": {"whenDeleted": "Retain"}}}""");
        Dictionary<string, string> writes = [];
        await UnderLoadAsync("guide: take a backup", async _ =>
        {
            await BackupGuide.RunAsync("Create a store");
            writes = Sample.Acknowledged.ToDictionary();
            await BackupGuide.RunAsync("Take a backup");
        });

        Assert.EndsWith("greeting\nhello\n", await BackupGuide.RunAsync("Delete the cluster", "Restore the backup"));

        Sample.Membership.Reset();
        await AssertContainsAsync("guide: use the restored cluster", Sample, 3, writes);
    }

    [Fact]
    [Trait("Duration", "long")]
    public Task The_drill_guide_restores_a_copy() => UnderLoadAsync("guide: run a restore drill", async _ =>
    {
        var guide = new Guide(Environment, "restore-drill");
        var drill = Track("drill");
        var writes = Sample.Acknowledged.ToDictionary();
        await BackupGuide.RunAsync("Create a store", "Take a backup", "Schedule backups");

        Assert.EndsWith("greeting\nhello\n", await guide.RunAsync("Choose the source", "Restore a copy", "Check the data"));

        await AssertContainsAsync("guide: use the copy", drill, 1, writes);
        await guide.RunAsync("Clean up");
    });

    [Fact]
    [Trait("Duration", "long")]
    public async Task The_point_in_time_guide_restores_in_place()
    {
        var guide = new Guide(Environment, "restore-to-a-point-in-time");
        await RecreateSampleAsync();
        await BackupGuide.RunAsync("Create a store");

        var output = await guide.RunAsync("Enable log archiving", "Simulate the accident", "Restore in place");

        Assert.EndsWith("balance\n100\n", output);
        await DiscardSampleAsync();
    }

    [Fact]
    public async Task The_point_in_time_guide_undoes_the_deletion_of_all_keys()
    {
        var guide = new Guide(Environment, "restore-to-a-point-in-time");
        var restored = Track("restored");

        // The guide deletes all keys in one request, so the data of other scenarios could exceed the memory bound.
        await RecreateSampleAsync();
        await BackupGuide.RunAsync("Create a store");
        await guide.RunAsync("Enable log archiving");
        await UnderLoadAsync("guide: write before the accident", client => client.WaitForWritesAsync(500, Timeout));

        var output = await guide.RunAsync("Simulate the accident", "Restore into a new cluster");

        Assert.EndsWith("balance\n100\n", output);
        await AssertContainsAsync("guide: use the state before the accident", restored, 3, Sample.Acknowledged);
        Sample.Expect(new Dictionary<string, string>());
    }

    [Fact]
    [Trait("Duration", "long")]
    [Trait("Scenario", "R3")]
    public async Task The_migration_guide_moves_all_writes_from_etcd()
    {
        await using var etcd = await SourceEtcd.StartAsync(Kubernetes);
        var guide = new Guide(Environment, "mirror-etcd") { Variables = { ["SOURCE_URL"] = etcd.Url } };
        var (migrated, imported) = (Track("migrated"), Track("imported"));
        var writes = new ConcurrentDictionary<string, string>();
        await using (var client = new WritingClient("etcd", () => [etcd.Connection], writes))
        {
            await client.WaitForWritesAsync(500, Timeout);
            await guide.RunAsync("Start the mirror");
            await Sample.KubectlAsync("delete", "pod", "--selector", "raft.io/agent=migrated-mirror");
            await client.WaitForWritesAsync(500, Timeout);
        }

        await guide.RunAsync("Cut over");
        await AssertContainsAsync("guide: use the mirrored cluster", migrated, 3, writes);

        await migrated.PluginAsync("ctl", "--", "snapshot", "save", Path.Combine(guide.Folder, "snapshot.db"));
        await Command.RunAsync("etcdctl", ["snapshot", "status", Path.Combine(guide.Folder, "snapshot.db")]);

        await (await CreateSwiftStoreAsync()).WriteAsync("etcd/snapshot.db", await etcd.SaveSnapshotAsync());
        await new Guide(Environment, "migrate-from-etcd").RunAsync("Restore a snapshot file");
        await AssertContainsAsync("guide: use the imported snapshot", imported, 3, writes);
    }
}
