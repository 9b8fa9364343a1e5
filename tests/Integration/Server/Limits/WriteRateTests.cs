// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Limits;

/// <summary>At 10 bytes per second, a put that waits for the rate outlasts the test.</summary>
public sealed class WriteRateTests : IAsyncLifetime
{
    private LocalCluster _cluster = null!;

    private KV.KVClient Keys => new(_cluster.GetChannel(_cluster.Members[0]));

    public async ValueTask InitializeAsync() => _cluster = await LocalCluster.StartAsync(1);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_put_that_waits_for_its_rate_delays_no_neighbour_and_a_higher_rate_releases_it()
    {
        await SetAsync("/", new() { WriteRate = 1 << 20 });
        await SetAsync("/a/", new() { WriteRate = 10 });
        await PutAsync("/a/1", 100_000);
        var waiting = PutAsync("/a/2", 1_200_000);
        await AssertWaitsAsync(new() { Key = Bytes("/a/3") });

        await PutAsync("/b/1", 1);
        Assert.False(waiting.IsCompleted);
        await SetAsync("/a/", new() { WriteRate = 1 << 20 });

        await waiting;
        Assert.Equal(0, (await Keys.RangeAsync(new() { Key = Bytes("/a/3") })).Count);
    }

    [Fact]
    public async Task A_put_that_the_quota_rejects_counts_towards_the_rate()
    {
        await SetAsync("/a/", new() { Keys = 0, WriteRate = 10 });

        Assert.Equal(StatusCode.ResourceExhausted, (await Assert.ThrowsAsync<RpcException>(() => PutAsync("/a/1", 100_000))).StatusCode);

        await AssertWaitsAsync(new() { Key = Bytes("/a/1") });
    }

    [Fact]
    public async Task Of_concurrent_puts_that_keep_a_large_value_only_one_passes()
    {
        await PutAsync("/a/1", 100_000);
        await SetAsync("/a/", new() { WriteRate = 1_000 });

        var puts = Enumerable.Range(0, 20).Select(_ =>
            Keys.PutAsync(new() { Key = Bytes("/a/1"), IgnoreValue = true }, deadline: DateTime.UtcNow.AddSeconds(2)).ResponseAsync);
        await Assert.ThrowsAsync<RpcException>(() => Task.WhenAll(puts));

        Assert.InRange((await Keys.RangeAsync(new() { Key = Bytes("/a/1"), KeysOnly = true })).Kvs[0].Version, 1, 2);
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private async Task AssertWaitsAsync(PutRequest put) => Assert.Equal(
        StatusCode.DeadlineExceeded,
        (await Assert.ThrowsAsync<RpcException>(() => Keys.PutAsync(put, deadline: DateTime.UtcNow.AddSeconds(1)).ResponseAsync))
        .StatusCode);

    private Task<PutResponse> PutAsync(string key, int bytes) => Keys.PutAsync(
        new() { Key = Bytes(key), Value = ByteString.CopyFrom(new byte[bytes]) }, deadline: DateTime.UtcNow.AddMinutes(1)).ResponseAsync;

    private async Task SetAsync(string prefix, Quota quota)
    {
        quota.Prefix = Bytes(prefix);
        await new Tenants.TenantsClient(_cluster.GetChannel(_cluster.Members[0])).SetQuotaAsync(new() { Quota = quota });
    }
}
