// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Agent.Stores;
using Raft.Agent.Stores.Providers;
using Raft.Agent.Stores.Transfers;
using Raft.ObjectStores;

namespace Raft.Agent.Tests.Stores;

public sealed class StoreRetryTests
{
    private static readonly StoreKind[] OnePerApi = [StoreKind.Swift, StoreKind.Azurite, StoreKind.FakeGcs];
    private static readonly byte[] Small = RandomNumberGenerator.GetBytes(300_000);
    private static readonly byte[] TwoParts = RandomNumberGenerator.GetBytes(TestBucket.PartBytes + 1000);
    private static readonly StoreLimits ShortTimeout = TestBucket.Limits with { SilenceTimeout = TimeSpan.FromSeconds(1) };

    public static IEnumerable<ITheoryDataRow> Kinds => StoreRows.Of(OnePerApi);

    public static IEnumerable<ITheoryDataRow> UploadFaults =>
        StoreRows.Of(OnePerApi, [StoreFault.Unavailable, StoreFault.LostResponse, StoreFault.TruncatedUpload]);

    public static IEnumerable<ITheoryDataRow> DownloadFaults =>
        StoreRows.Of(OnePerApi, [StoreFault.Unavailable, StoreFault.TruncatedDownload, StoreFault.StalledDownload]);

    [Theory]
    [Trait("Duration", "slow")]
    [MemberData(nameof(UploadFaults))]
    public async Task An_upload_survives_a_fault_at_each_of_its_requests(StoreKind kind, StoreFault fault)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        using var direct = bucket.Open();
        var proxy = await bucket.StartProxyAsync();
        using var store = bucket.Open();

        // S3 needs one request to start the upload and another to commit it. The first has no body to truncate.
        var requests = kind == StoreKind.FakeGcs || (kind == StoreKind.Swift && fault != StoreFault.TruncatedUpload) ? 4 : 3;
        for (var skip = 0; skip < requests; skip++)
        {
            proxy.Inject(fault, requests: 1, skip);

            await store.UploadAsync($"{skip}", new MemoryStream(TwoParts).CopyToAsync, default);

            Assert.Equal(1, proxy.FaultCount);
            await StoreAssert.ContainsAsync(direct, $"{skip}", TwoParts);
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task An_object_that_is_corrupted_in_transit_is_sent_again(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        var proxy = await bucket.StartProxyAsync();
        using var store = bucket.Open();
        proxy.Inject(StoreFault.CorruptedUpload, requests: 1, skip: kind == StoreKind.FakeGcs ? 1 : 0); // GCS first opens a session

        await store.PutAsync("a", Small, default);

        Assert.Equal(1, proxy.FaultCount);
        await StoreAssert.ContainsAsync(store, "a", Small);
    }

    [Theory]
    [MemberData(nameof(DownloadFaults))]
    public async Task A_download_resumes_after_a_fault(StoreKind kind, StoreFault fault)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        var proxy = await bucket.StartProxyAsync();
        using var store = bucket.Open(limits: ShortTimeout);
        await store.PutAsync("a", Small, default);
        var faults = fault == StoreFault.StalledDownload ? 1 : 2;
        proxy.Inject(fault, faults);

        await StoreAssert.ContainsAsync(store, "a", Small);

        Assert.Equal(faults, proxy.FaultCount);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_download_survives_malformed_response_headers(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        var proxy = await bucket.StartProxyAsync();
        using var store = bucket.Open();
        await store.PutAsync("a", Small, default);
        proxy.Inject(StoreFault.MalformedHeaders, requests: 1);

        await StoreAssert.ContainsAsync(store, "a", Small);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_resumed_download_never_mixes_two_versions(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        var proxy = await bucket.StartProxyAsync();
        using var store = bucket.Open();
        await store.PutAsync("a", Small, default);
        proxy.Inject(StoreFault.TruncatedDownload, requests: 1);
        await using var download = await store.OpenReadAsync("a", default);

        await store.PutAsync("a", new byte[Small.Length], default);

        var exception = await StoreAssert.FailsAsync(StoreFailure.Unavailable, () => download.CopyToAsync(Stream.Null));
        Assert.Contains("replaced", exception.Message, StringComparison.Ordinal);
    }

    /// <summary>The checksum of a backup detects the corruption. The SDKs must not turn it into an unexpected exception.</summary>
    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task The_store_layer_does_not_detect_a_corrupted_download(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        var proxy = await bucket.StartProxyAsync();
        using var store = bucket.Open();
        await store.PutAsync("a", new byte[3], default);

        proxy.Inject(StoreFault.CorruptedDownload);

        await StoreAssert.ContainsAsync(store, "a", [0, 1, 0]);
    }

    /// <summary>If an SDK buffered the body, the timeout would abort uploads that are slow but still making progress.</summary>
    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task An_upload_reports_progress_while_the_store_receives_it(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        var proxy = await bucket.StartProxyAsync();
        using var provider = ObjectStoreFactory.CreateProvider(bucket.Settings, NullLogger.Instance);
        var reads = 0;
        var body = new UploadBody(new byte[32 * 1024 * 1024], () => Interlocked.Increment(ref reads));
        Task upload;

        using (var hold = proxy.HoldUploads(afterBytes: 0))
        {
            upload = provider.PutAsync("a", body, overwrite: true, default);
            await await Task.WhenAny(hold.Reached, upload);
            Interlocked.Exchange(ref reads, 0);
        }

        await upload;
        Assert.InRange(reads, 10, int.MaxValue);
    }

    [Fact]
    public async Task A_transfer_that_takes_longer_than_the_retry_period_is_still_retried()
    {
        var limits = new StoreLimits { SilenceTimeout = TimeSpan.FromSeconds(0.05), RetryPeriod = TimeSpan.FromSeconds(0.2) };
        using var provider = new VolumeProvider(new("/unused"), storeFolder: null, MountCheck.OfMachine, NullLogger.Instance);
        var attempts = 0;

        await new StoreRequests(provider, limits, NullLogger.Instance).SendAsync("write", "a", async _ =>
        {
            if (++attempts > 1)
                return;
            await Task.Delay(limits.RetryPeriod, CancellationToken.None);
            throw new IOException();
        }, default);

        Assert.Equal(2, attempts);
    }

    [Fact]
    public async Task A_resumed_download_fails_if_the_store_ignores_the_range()
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.FakeGcs);
        var proxy = await bucket.StartProxyAsync();
        using var store = bucket.Open();
        await store.PutAsync("a", Small, default);
        proxy.Inject(StoreFault.TruncatedDownload);
        await using var download = await store.OpenReadAsync("a", default);

        proxy.Inject(StoreFault.IgnoredRange);

        await StoreAssert.FailsAsync(StoreFailure.Unavailable, () => download.CopyToAsync(Stream.Null));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task An_unresponsive_store_is_reported_as_unavailable(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        var proxy = await bucket.StartProxyAsync();
        using var store = bucket.Open(limits: new() { SilenceTimeout = TimeSpan.FromSeconds(0.2), RetryPeriod = TimeSpan.Zero });
        proxy.Inject(StoreFault.Silence);

        var exception = await StoreAssert.FailsAsync(StoreFailure.Unavailable, () => store.PutAsync("a", TwoParts, default));

        var server = kind == StoreKind.Azurite ? "" : $" at {proxy.Endpoint}"; // Azure's URIs contain the server
        Assert.Equal($"cannot write {store.GetUri("a")}{server}: the store did not respond for 0.2 s", exception.Message);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_stalled_upload_blocks_the_writer_after_two_parts_and_can_be_canceled(StoreKind kind)
    {
        await using var bucket = await TestBucket.CreateAsync(kind);
        var proxy = await bucket.StartProxyAsync();
        using var store = bucket.Open();
        using var cancellation = new CancellationTokenSource();
        using var hold = proxy.HoldUploads(afterBytes: 1_000_000);
        var written = 0;

        var upload = store.UploadAsync("a", async stream =>
        {
            for (; written < 10 * TestBucket.PartBytes; written += Small.Length)
                await stream.WriteAsync(Small);
        }, cancellation.Token);
        await await Task.WhenAny(hold.Reached, upload);
        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => upload);
        Assert.InRange(written, TestBucket.PartBytes, 2 * TestBucket.PartBytes);
        await StoreAssert.ListsAsync(store, "");
    }
}
