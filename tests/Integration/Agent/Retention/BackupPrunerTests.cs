// SPDX-License-Identifier: Apache-2.0

using Amazon.S3;
using Microsoft.Extensions.Time.Testing;
using Raft.Agent.Layout;
using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Stores;
using Raft.AgentApi;
using Raft.ObjectStores;

namespace Raft.Agent.Tests.Retention;

public sealed class BackupPrunerTests
{
    [Fact]
    [Trait("Scenario", "B10")]
    public async Task Keeps_manual_backups_and_the_last_verified_backup_with_its_log()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var archiver = scenario.StartArchiver();
        string[] ids = ["manual", "oldest", "verified", "middle", "newest"];
        foreach (var id in ids)
        {
            await scenario.SucceedAsync(scenario.Backup(id) with { Schedule = id == "manual" ? null : BackupScenario.Schedule });
            await scenario.Writers.WaitForWritesAsync();
            await scenario.WaitUntilArchivedAsync(archiver);
        }

        await scenario.SucceedAsync(scenario.Verification("verified"));
        await scenario.SucceedAsync(scenario.Backup("foreign") with { Schedule = "other" });
        var task = scenario.Retention(new(Last: 1)) with { KnownBackupIds = ids };

        var other = (await scenario.SucceedAsync(task with { Schedule = "other" })).Retention!;
        Assert.Equal(0, (await scenario.SucceedAsync(task with { ProtectedBackupIds = ids })).Retention!.DeletedBackups);
        var first = (await scenario.SucceedAsync(task)).Retention!;
        var repeated = (await scenario.SucceedAsync(task)).Retention!;

        Assert.Equal((0, 0, 2, 0), (other.DeletedBackups, other.DeletedSegments, first.DeletedBackups, repeated.DeletedBackups));
        Assert.NotEqual(0, first.DeletedSegments);
        Assert.Equal(["oldest", "middle"], repeated.AbsentBackupIds);
        Assert.Equal(["newest"], repeated.PendingBackupIds);
        Assert.Null((await scenario.SucceedAsync(scenario.Verification("newest"))).Verification!.LogDamage);
        await scenario.RestoreAsync(BackupScenario.Newest(new(first.RecoverableFrom!.Value)));
    }

    [Theory]
    [InlineData("replaced", false)]
    [InlineData(BackupScenario.Schedule, true)]
    public async Task Keeps_the_recovery_window_if_the_schedule_or_encryption_changes(string formerSchedule, bool encrypt)
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Volume);
        var store = bucket.Settings with { Encryption = encrypt ? new(bucket.CreateKeyFile(), []) : null };
        using BackupRepository before = new(bucket.Open(), encryption: null), after = new(bucket.Open(), store.Encryption);
        var now = DateTimeOffset.UtcNow;
        var (older, newer) = (SampleBackups.Create(1, now.AddDays(-8)), SampleBackups.Create(9, now));
        await new BackupFolder(before, older.Location).PublishAsync(older.Manifest with { Schedule = formerSchedule }, default);
        await new ArchiveSegment(ChainPosition.Begin(SampleBackups.Location, 2, 1), [new() { Index = 2, Term = 1 }])
            .WriteAsync(before, SampleBackups.Location, default);
        await new BackupFolder(after, newer.Location).PublishAsync(newer.Manifest, default);
        var policy = new RetentionSettings(Last: 1, RecoveryWindowDays: 7);

        Assert.Equal(0, (await PruneAsync(store, policy, now.AddDays(6))).DeletedSegments);
        Assert.Equal(1, (await PruneAsync(store, policy, now.AddDays(7))).DeletedSegments);
    }

    [Fact]
    public async Task An_agent_with_a_fast_clock_keeps_the_recovery_window_of_the_archive()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var archiver = scenario.StartArchiver();
        foreach (var id in (string[])["first", "second"])
        {
            await scenario.BackUpAsync(id);
            await scenario.Writers.WaitForWritesAsync();
        }

        var now = DateTimeOffset.UtcNow;
        await archiver.WaitUntilAsync("the head is written", progress => progress.RecoverableTo >= now);
        using var repository = scenario.OpenRepository();
        var task = scenario.Retention(new(RecoveryWindowDays: 7));
        var pruner = new Agent.Retention.BackupPruner(task, repository, new(), new ScenarioLogger());

        Assert.True(await pruner.RunAsync(now.AddYears(1), default) is { DeletedBackups: 0, DeletedSegments: 0 });
    }

    [Fact]
    public async Task Deletes_abandoned_data_after_a_day_but_never_the_data_of_an_unreadable_manifest()
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Volume);
        using var store = bucket.Open();
        var prefix = ObjectNames.GetBackupsPrefix(SampleBackups.Location);
        string[] kept = ["b1/data-0", "b1/notes.txt", "broken/data-0", "broken/manifest.json"];
        await PublishAsync(bucket, 1);
        foreach (var name in kept.Concat(["b1/data-1", "failed/data-0"]))
            await store.PutAsync(prefix + name, new byte[1], default);

        await PruneAsync(bucket, DateTimeOffset.UtcNow.AddHours(23));
        Assert.Equal(7, await store.ListAsync(prefix, default).CountAsync());
        await PruneAsync(bucket, DateTimeOffset.UtcNow.AddHours(25));

        var remaining = await store.ListAsync(prefix, default).Select(stored => stored.Name[prefix.Length..]).Order().ToListAsync();
        Assert.Equal(kept.Append("b1/manifest.json").Order(), remaining);
    }

    [Fact]
    [Trait("Needs", "extras")]
    public async Task A_locked_backup_is_reported_as_pending_deletion()
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Moto, objectLock: true);
        var server = await SharedStoreServers.GetAsync<S3Server>(StoreKind.Moto);
        var locked = await PublishAsync(bucket, 1);
        await PublishAsync(bucket, 2);
        await PublishAsync(bucket, 3);
        await server.Client.PutObjectLegalHoldAsync(
            new() { BucketName = bucket.Name, Key = locked, LegalHold = new() { Status = ObjectLockLegalHoldStatus.On } });

        var result = await PruneAsync(bucket, DateTimeOffset.UtcNow);

        Assert.Equal(1, result.DeletedBackups);
        Assert.Equal(["b1", "b3"], result.PendingBackupIds);
    }

    private static async Task<string> PublishAsync(TestBucket bucket, ulong index)
    {
        using var repository = new BackupRepository(bucket.Open(), encryption: null);
        var backup = SampleBackups.Create(index, DateTimeOffset.UtcNow);
        var folder = new BackupFolder(repository, backup.Location);
        await folder.PublishAsync(backup.Manifest, default);
        return folder.ManifestName;
    }

    private static Task<RetentionResult> PruneAsync(TestBucket bucket, DateTimeOffset now) =>
        PruneAsync(bucket.Settings, new(Last: 1), now);

    private static async Task<RetentionResult> PruneAsync(StoreSettings store, RetentionSettings policy, DateTimeOffset now)
    {
        var task = new RetentionTask(store, SampleBackups.Location, BackupScenario.Schedule, policy);
        var result = await new TaskRunner(new ScenarioLogger()) { Time = new FakeTimeProvider(now) }.RunAsync(task, default);
        Assert.Null(result.Failure);
        return result.Retention!;
    }
}
