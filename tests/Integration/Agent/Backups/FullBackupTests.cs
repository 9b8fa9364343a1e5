// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Agent.Layout;
using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Stores;
using Raft.AgentApi;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Tests.Backups;

public sealed class FullBackupTests
{
    [Fact]
    [Trait("Scenario", "B1")]
    [Trait("Needs", "programs")]
    public async Task A_backup_in_Swift_restores_all_acknowledged_writes_users_leases_and_sessions()
    {
        await using var scenario = await BackupScenario.StartAsync(members: 3, StoreKind.Swift);
        scenario.Encryption = new(scenario.Bucket.CreateKeyFile(), []);
        await scenario.FillAsync(ScenarioSize.Select(1, 40));
        await new Auth.AuthClient(scenario.Channel).UserAddAsync(new() { Name = "alice", Password = "secret" });
        var lease = await new Lease.LeaseClient(scenario.Channel).LeaseGrantAsync(new() { TTL = 3600 });
        await scenario.PutAsync("leased", lease: lease.ID);
        var session = await new Sessions.SessionsClient(scenario.Channel).OpenAsync(new() { TtlMs = 600_000 });
        var stamp = new Metadata { { "raft-session", $"{session.Session}" }, { "raft-sequence", "1" } };
        var once = new PutRequest { Key = ByteString.CopyFromUtf8("once") };
        var response = await scenario.Keys.PutAsync(once, stamp);

        var backup = await scenario.BackUpAsync("first");
        await scenario.SucceedAsync(scenario.Verification("first"));
        await using var destination = await RestoreDestination.StartAsync();
        var restored = await scenario.RestoreAsync(new RestoreOrigin.NamedBackup(BackupLocation.TryParse(backup.Uri)!), destination);

        var expected = new RestoreResult(backup.Uri, backup.LogIndex, backup.Revision) { OriginalRevision = backup.Revision };
        Assert.Equal(expected, restored with { StateAt = null });
        Assert.InRange(restored.StateAt!.Value, backup.StartedAt, backup.CompletedAt);
        Assert.Equal(["alice"], (await new Auth.AuthClient(destination.Channel).UserListAsync(new())).Users);
        var leased = await new Lease.LeaseClient(destination.Channel).LeaseTimeToLiveAsync(new() { ID = lease.ID, Keys = true });
        Assert.Equal("leased", Assert.Single(leased.Keys).ToStringUtf8());
        Assert.Equal(response.Header.Revision, (await new KV.KVClient(destination.Channel).PutAsync(once, stamp)).Header.Revision);
        using var repository = scenario.OpenRepository();
        var manifest = await new BackupFolder(repository, new(scenario.Location, "first")).ReadManifestAsync(default);
        Assert.Equal(2, manifest.Hashes.DistinctBy(hashes => hashes.Member).Count());
    }

    [Fact]
    public async Task Concurrent_and_repeated_attempts_produce_one_backup_of_the_correct_cluster()
    {
        await using var scenario = await BackupScenario.StartAsync();

        var concurrent = await Task.WhenAll(scenario.BackUpAsync("first"), scenario.BackUpAsync("first"));
        await scenario.Writers.WaitForWritesAsync();

        Assert.Contains(await scenario.BackUpAsync("first"), concurrent);
        Assert.Single(await scenario.ListAsync("full/"), ObjectNames.IsManifest);
        await scenario.SucceedAsync(scenario.Verification("first"));
        var foreign = scenario.Backup("first") with { Backup = new(SampleBackups.Location, "first") };
        await scenario.FailAsync(foreign, AgentFailureReason.MemberRejected, "expected 3f2a");
    }

    [Fact]
    public async Task A_copied_backup_can_be_restored_without_the_original_or_its_key()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var offsite = await TestBucket.CreateAsync(StoreKind.Volume);
        await using var destination = await RestoreDestination.StartAsync();
        scenario.Encryption = new(scenario.Bucket.CreateKeyFile(), []);
        var store = offsite.Settings with { Prefix = "copies", Encryption = new(offsite.CreateKeyFile(), []) };
        var backup = await scenario.BackUpAsync("first");

        var copy = await scenario.SucceedAsync(new CopyTask(scenario.Store, new(scenario.Location, "first"), store));
        await scenario.SucceedAsync(new DeleteTask(scenario.Store, new(scenario.Location, "first")));
        await scenario.FailAsync(destination.CreateTask(scenario.Store, BackupScenario.Newest()), AgentFailureReason.BackupMissing);
        var result = await scenario.SucceedAsync(destination.CreateTask(store, BackupScenario.Newest()) with { BumpRevision = 1000 });

        Assert.Empty(await scenario.ListAsync(""));
        Assert.Equal((backup.Sha256, backup.Revision + 1000), (copy.Backup!.Sha256, result.Restore!.Revision));
        await destination.WaitUntilReadyAsync();
        await scenario.Writers.AssertContainedAsync(destination.Channel, backup.Revision);
    }

    [Fact]
    [Trait("Scenario", "B11")]
    public async Task A_key_that_was_removed_too_early_fails_the_probe_and_is_not_mistaken_for_damage()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var destination = await RestoreDestination.StartAsync();
        var (oldKey, newKey) = (scenario.Bucket.CreateKeyFile(), scenario.Bucket.CreateKeyFile());
        scenario.Encryption = new(oldKey, []);
        await scenario.BackUpAsync("old");
        scenario.Encryption = new(newKey, [oldKey]);
        await scenario.BackUpAsync("new");
        await scenario.SucceedAsync(new ProbeTask(scenario.Store, "default"));

        scenario.Encryption = new(newKey, []);
        await scenario.FailAsync(new ProbeTask(scenario.Store, "default"), AgentFailureReason.KeyMissing, "full/old/");
        await scenario.FailAsync(scenario.Verification("old"), AgentFailureReason.KeyMissing);
        scenario.Encryption = new(oldKey, []);
        await scenario.FailAsync(destination.CreateTask(scenario.Store, BackupScenario.Newest()), AgentFailureReason.KeyMissing, "/new/");

        scenario.Encryption = new(newKey, [oldKey]);
        await scenario.RestoreAsync(scenario.Named("old"), destination);
    }
}
