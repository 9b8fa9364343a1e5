// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Raft.Agent.Stores;

namespace Raft.Agent.Tests.Stores;

/// <summary>The guarantees of <see cref="IObjectStore"/>, checked on every kind of store.</summary>
public sealed class StoreContractTests
{
    private static readonly byte[] First = [1, 2, 3];
    private static readonly byte[] Second = [4, 5];

    public static IEnumerable<ITheoryDataRow> Kinds => StoreRows.Of(Enum.GetValues<StoreKind>());

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Round_trips_objects_with_sizes_near_part_boundaries(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        using var store = bucket.Open();
        foreach (var size in new[] { 0, 1, TestBucket.PartBytes, TestBucket.PartBytes + 1, 3 * TestBucket.PartBytes })
        {
            var content = RandomNumberGenerator.GetBytes(size);

            Assert.Equal(size, await store.UploadAsync("a/data", new MemoryStream(content).CopyToAsync, default));

            await StoreAssert.ContainsAsync(store, "a/data", content);
            var listed = await store.ListAsync("a/", default).SingleAsync();
            Assert.Equal(size, listed.Bytes);
            Assert.Equal(DateTimeOffset.UtcNow, listed.ModifiedAt, TimeSpan.FromMinutes(10));
        }
    }

    [Theory]
    [Trait("Duration", "slow")]
    [MemberData(nameof(Kinds))]
    public async Task A_failed_upload_keeps_the_previous_object_and_is_aborted(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        using var store = bucket.Open();
        await store.PutAsync("a/data", First, default);

        await Assert.ThrowsAsync<InvalidDataException>(() => store.UploadAsync("a/data", async stream =>
        {
            await stream.WriteAsync(new byte[(2 * TestBucket.PartBytes) + 1]);
            await StoreAssert.ListsAsync(store, "a/", "a/data");
            throw new InvalidDataException();
        }, default));

        await StoreAssert.ContainsAsync(store, "a/data", First);
        Assert.Equal(0, await store.AbortAbandonedUploadsAsync("a/", DateTimeOffset.MaxValue, default));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task TryCreate_keeps_an_existing_object_if_the_store_supports_conditional_writes(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        using var store = bucket.Open();

        Assert.True(await store.TryCreateAsync("a", First, default));
        var replaced = await store.TryCreateAsync("a", Second, default);

        Assert.True(!replaced || kind is StoreKind.Swift or StoreKind.S3rver);
        await StoreAssert.ContainsAsync(store, "a", replaced ? Second : First);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Lists_all_pages_within_the_prefix_of_the_store(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        using var store = bucket.Open(bucket.Settings with { Prefix = "/p/q/" }, TestBucket.Limits with { PageSize = 2 });
        using var neighbour = bucket.Open(bucket.Settings with { Prefix = "p/qq" });
        string[] names = ["a/.1", "a/2", "a/b/3", "a/b/4", "a/ä +=5"];
        foreach (var name in names.Append("ab"))
            await store.PutAsync(name, First, default);
        await neighbour.PutAsync("a/6", First, default);

        await StoreAssert.ListsAsync(store, "", [.. names, "ab"]);
        await StoreAssert.ListsAsync(store, "a/", names);
        await StoreAssert.ListsAsync(store, "a/b/3", "a/b/3");
        await StoreAssert.ListsAsync(store, "c/");
        await StoreAssert.ContainsAsync(store, names[^1], First);
        Assert.EndsWith($"/{bucket.Name}/p/q/ab", store.GetUri("ab"), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Deletion_is_idempotent(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        using var store = bucket.Open();
        await store.PutAsync("a/b/c", First, default);
        await store.PutAsync("a/d", First, default);

        Assert.Equal(DeleteOutcome.Deleted, await store.DeleteAsync("a/b/c", default));
        Assert.Equal(DeleteOutcome.Deleted, await store.DeleteAsync("a/b/c", default));

        await StoreAssert.ListsAsync(store, "", "a/d");
        var exception = await StoreAssert.FailsAsync(StoreFailure.ObjectMissing, () => store.OpenReadAsync("a/b/c", default));
        Assert.Contains(store.GetUri("a/b/c"), exception.Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_missing_bucket_is_not_mistaken_for_an_empty_one(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        using var store = bucket.Open(bucket.GetSettings("missing"));

        await StoreAssert.FailsAsync(StoreFailure.BucketMissing, () => store.PutAsync("a", First, default));
        await StoreAssert.FailsAsync(StoreFailure.BucketMissing, () => store.PutAsync("a", new byte[16 * 1024 * 1024], default));
        await StoreAssert.FailsAsync(StoreFailure.BucketMissing, () => store.OpenReadAsync("a", default));
        await StoreAssert.FailsAsync(StoreFailure.BucketMissing, () => store.DeleteAsync("a", default));
        await StoreAssert.FailsAsync(StoreFailure.BucketMissing, () => StoreAssert.ListsAsync(store, ""));
    }
}
