// SPDX-License-Identifier: Apache-2.0

using System.Runtime.Versioning;
using Amazon.S3;
using Azure.Storage.Blobs.Specialized;
using Raft.Agent.Stores;
using Raft.ObjectStores;

namespace Raft.Agent.Tests.Stores;

public sealed class StoreCleanupTests
{
    private static readonly byte[] Content = [1, 2, 3];

    [Theory]
    [InlineData(StoreKind.Moto, Traits = ["Needs", "extras"])]
    [InlineData(StoreKind.Azurite, Traits = ["Needs", "extras"])]
    [InlineData(StoreKind.Minio, Traits = ["Needs", "programs"])]
    [InlineData(StoreKind.FakeGcs)]
    public async Task An_object_cannot_be_deleted_until_its_hold_is_released(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind, objectLock: true);
        using var store = bucket.Open();
        await store.PutAsync("a", Content, default);

        await SetHoldAsync(kind, bucket, "a", isHeld: true);
        Assert.Equal(DeleteOutcome.Locked, await store.DeleteAsync("a", default));
        await StoreAssert.ContainsAsync(store, "a", Content);

        await SetHoldAsync(kind, bucket, "a", isHeld: false);
        Assert.Equal(DeleteOutcome.Deleted, await store.DeleteAsync("a", default));
        await StoreAssert.ListsAsync(store, "");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    [Trait("Needs", "extras")]
    public async Task An_object_is_locked_until_its_retention_period_ends(int remainingHours)
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Moto, objectLock: true);
        using var store = bucket.Open();
        await (await SharedStoreServers.GetAsync<S3Server>(StoreKind.Moto)).Client.PutObjectAsync(new()
        {
            BucketName = bucket.Name,
            Key = "a",
            ContentBody = "",
            MD5Digest = "1B2M2Y8AsgTpgAmY7PhCfg==",
            UseChunkEncoding = false,
            ObjectLockMode = ObjectLockMode.Compliance,
            ObjectLockRetainUntilDate = DateTime.UtcNow.AddHours(remainingHours),
        });

        Assert.Equal(remainingHours > 0 ? DeleteOutcome.Locked : DeleteOutcome.Deleted, await store.DeleteAsync("a", default));
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Only_old_uploads_within_the_prefix_are_aborted()
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Swift);
        using var store = bucket.Open(bucket.Settings with { Prefix = "p" }, TestBucket.Limits with { PageSize = 2 });
        var server = await SharedStoreServers.GetAsync<S3Server>(StoreKind.Swift);
        foreach (var key in new[] { "p/a/1", "p/a/2", "p/a/2", "p/b/3", "a/4" })
            await server.Client.InitiateMultipartUploadAsync(bucket.Name, key);

        Assert.Equal(0, await store.AbortAbandonedUploadsAsync("a/", DateTimeOffset.UtcNow.AddMinutes(-30), default));
        Assert.Equal(3, await store.AbortAbandonedUploadsAsync("a/", DateTimeOffset.UtcNow.AddMinutes(30), default));

        var remaining = await server.Client.ListMultipartUploadsAsync(bucket.Name);
        Assert.Equal(["a/4", "p/b/3"], remaining.MultipartUploads.Select(static upload => upload.Key));
    }

    [Fact]
    public async Task Abandoned_files_and_empty_directories_are_removed_from_a_volume()
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Volume);
        using var store = bucket.Open();
        var root = bucket.Settings.Volume!.Path;
        await store.PutAsync("a/b/c", Content, default);
        await File.WriteAllBytesAsync($"{root}/a/b/1.partial", Content);

        Assert.Equal(0, await store.AbortAbandonedUploadsAsync("a/", DateTimeOffset.UtcNow.AddMinutes(-30), default));
        Assert.Equal(1, await store.AbortAbandonedUploadsAsync("a/", DateTimeOffset.UtcNow.AddMinutes(30), default));
        await store.DeleteAsync("a/b/c", default);

        Assert.Empty(Directory.GetFileSystemEntries(root));
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public async Task Files_on_a_volume_are_not_world_readable()
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Volume);
        using var store = bucket.Open();

        await store.PutAsync("a", Content, default);

        Assert.False(File.GetUnixFileMode($"{bucket.Settings.Volume!.Path}/a").HasFlag(UnixFileMode.OtherRead));
    }

    private static async Task SetHoldAsync(StoreKind kind, TestBucket bucket, string name, bool isHeld)
    {
        switch (await SharedStoreServers.GetAsync<object>(kind))
        {
            case S3Server s3:
                var status = isHeld ? ObjectLockLegalHoldStatus.On : ObjectLockLegalHoldStatus.Off;
                await s3.Client.PutObjectLegalHoldAsync(
                    new() { BucketName = bucket.Name, Key = name, LegalHold = new() { Status = status } });
                break;
            case FakeGcsServer gcs:
                gcs.SetHold(bucket.Name, name, isHeld);
                break;
            default:
                // Azurite does not support legal holds, but a lease also prevents the deletion.
                var lease = bucket.AzureContainer!.GetBlobClient(name).GetBlobLeaseClient();
                await (isHeld ? lease.AcquireAsync(BlobLeaseClient.InfiniteLeaseDuration) : lease.BreakAsync(TimeSpan.Zero));
                break;
        }
    }
}
