// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Amazon.S3;
using Azure.Identity;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Agent.Stores;
using Raft.Agent.Stores.Providers;
using Raft.ObjectStores;

namespace Raft.Agent.Tests.Stores;

/// <summary>Tests errors that resemble another cause.</summary>
public sealed class StoreErrorTests
{
    [Fact]
    [Trait("Needs", "programs")]
    public async Task A_bucket_lock_of_R2_is_not_taken_for_bad_credentials()
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Minio);
        var proxy = await bucket.StartProxyAsync();
        using var provider = ObjectStoreFactory.CreateProvider(bucket.Settings, NullLogger.Instance);

        proxy.Inject(StoreFault.BucketLock, skip: 1);

        Assert.Equal(DeleteOutcome.Locked, await provider.DeleteAsync("a", default));
        Assert.False(await provider.PutAsync("a", new(new byte[1], () => { }), overwrite: false, default));
    }

    [Theory]
    [Trait("Needs", "programs")]
    [InlineData("http://HOST/BUCKET", "remove the bucket from the endpoint")]
    [InlineData("https://HOST", "serves HTTPS")]
    public async Task A_wrong_endpoint_is_named(string pattern, string remedy)
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Minio);
        var endpoint = pattern.Replace("HOST", new Uri(bucket.Settings.S3!.Endpoint!).Authority, StringComparison.Ordinal)
            .Replace("BUCKET", bucket.Name, StringComparison.Ordinal);
        using var store = bucket.Open(bucket.Settings with { S3 = bucket.Settings.S3 with { Endpoint = endpoint } });

        var error = await StoreAssert.FailsAsync(StoreFailure.InvalidSettings, () => store.ListAsync("", default).AnyAsync().AsTask());

        Assert.Contains(endpoint, error.Message, StringComparison.Ordinal);
        Assert.Contains(remedy, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_object_in_an_archive_tier_is_not_taken_for_bad_credentials_or_an_outage()
    {
        using var azure = new AzureProvider(new("https://localhost", "container"), secret: null, new HttpClient());
        using var s3 = ObjectStoreFactory.CreateProvider(
            new() { S3 = new("bucket") { Endpoint = "http://localhost", Region = "test" } }, NullLogger.Instance);
        var glacier = new AmazonS3Exception("") { ErrorCode = "InvalidObjectState", StatusCode = HttpStatusCode.Forbidden };

        Assert.Equal(StoreFailure.ColdStorage, azure.Classify(new Azure.RequestFailedException(409, "", "BlobArchived", null)));
        Assert.Equal(StoreFailure.ColdStorage, s3.Classify(glacier));
    }

    [Fact]
    public void An_unreachable_token_service_of_Azure_is_retried()
    {
        using var provider = new AzureProvider(new("https://localhost", "container"), secret: null, new HttpClient());

        Assert.Equal(StoreFailure.Unavailable, provider.Classify(new AuthenticationFailedException("failed", new SocketException())));
        Assert.Equal(StoreFailure.AccessDenied, provider.Classify(new AuthenticationFailedException("invalid client")));
    }
}
