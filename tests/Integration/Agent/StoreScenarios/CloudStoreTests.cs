// SPDX-License-Identifier: Apache-2.0

using Amazon.S3;
using Amazon.S3.Model;
using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Stores;
using Raft.AgentApi;
using Raft.ObjectStores;

namespace Raft.Agent.Tests.StoreScenarios;

public sealed class CloudStoreTests
{
    [Theory]
    [InlineData(StoreKind.Azurite, Traits = ["Needs", "extras"])]
    [InlineData(StoreKind.Minio, Traits = ["Needs", "programs"])]
    [InlineData(StoreKind.FakeGcs)]
    public async Task An_encrypted_multipart_backup_can_be_restored(StoreKind kind)
    {
        await using var scenario = await BackupScenario.StartAsync(store: kind);
        scenario.Encryption = new(scenario.Bucket.CreateKeyFile(), []);
        await scenario.FillAsync(mebibytes: 6);

        var backup = await scenario.BackUpAsync("first");

        Assert.InRange(backup.StoredBytes, TestBucket.PartBytes + 1, long.MaxValue);
        Assert.Equal(backup.Revision, (await scenario.RestoreAsync(BackupScenario.Newest())).Revision);
    }

    [Fact]
    [Trait("Needs", "extras")]
    public async Task Retention_keeps_a_backup_usable_under_the_default_object_lock_of_its_bucket()
    {
        await using var scenario = await BackupScenario.StartAsync(store: StoreKind.Moto);
        var (s3, bucket) = ((await SharedStoreServers.GetAsync<S3Server>(StoreKind.Moto)).Client, scenario.Bucket.Name);
        var rule = new ObjectLockRule { DefaultRetention = new() { Mode = ObjectLockRetentionMode.Governance, Days = 1 } };
        await s3.PutBucketVersioningAsync(new() { BucketName = bucket, VersioningConfig = new() { Status = VersionStatus.Enabled } });
        await s3.PutObjectLockConfigurationAsync(
            new() { BucketName = bucket, ObjectLockConfiguration = new() { ObjectLockEnabled = ObjectLockEnabled.Enabled, Rule = rule } });
        await scenario.SucceedAsync(new ProbeTask(scenario.Store, scenario.Location.Namespace));
        await scenario.BackUpAsync("old");
        await scenario.Writers.WaitForWritesAsync();
        await scenario.BackUpAsync("new");

        var locked = (await scenario.SucceedAsync(scenario.Retention(new(Last: 1)))).Retention!;

        Assert.Equal(0, locked.DeletedBackups);
        Assert.Contains("old", locked.PendingBackupIds);
        await scenario.FailAsync(new DeleteTask(scenario.Store, new(scenario.Location, "old")), AgentFailureReason.ObjectLocked);
        await scenario.RestoreAsync(scenario.Named("old"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Needs", "extras")]
    public async Task Without_a_Secret_the_agent_exchanges_its_web_identity_token(bool isTrusted)
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Moto);
        await using var tokenService = await StoreFaultProxy.StartAsync(bucket.Settings.S3!.Endpoint!);
        if (!isTrusted)
            tokenService.Inject(StoreFault.AccessDenied);

        await using var agent = new AgentProcess(
            new ProbeTask(bucket.Settings with { CredentialsDirectory = null }, "default"),
            new("AWS_WEB_IDENTITY_TOKEN_FILE", bucket.WriteSecret("token", "header.claims.signature")),
            new("AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/backup"),
            new("AWS_REGION", S3Server.Region),
            new("AWS_ENDPOINT_URL_STS", tokenService.Endpoint),
            new("AWS_EC2_METADATA_DISABLED", "true"),
            new("AWS_ACCESS_KEY_ID", ""));

        var failure = (await agent.WaitForResultAsync()).Failure;
        Assert.True(failure?.Reason == (isTrusted ? null : AgentFailureReason.AccessDenied), agent.Process.RecentOutput);
    }
}
