// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Server.Limits;

namespace Raft.Limits.Tests;

public sealed class WaitingRoomTests
{
    private readonly TaskCompletionSource<int> _release = new();

    [Fact]
    public async Task One_owner_can_use_all_places_and_loses_its_newest_to_another()
    {
        var places = new WaitingRoom(TestLimits.CreateLimit(3, Sharing.TenantPlaces));
        var flood = Enumerable.Range(0, 3).Select(_ => WaitAsync(places, "busy")).ToList();
        Assert.Equal(LimitErrors.TooManyCalls, await GetRejectionAsync(WaitAsync(places, "busy")));

        var quiet = WaitAsync(places, "quiet");

        Assert.Equal(LimitErrors.TooManyCalls, await GetRejectionAsync(flood[2]));
        _release.SetResult(1);
        Assert.Equal(3, (await Task.WhenAll(flood[0], flood[1], quiet)).Sum());
        Assert.Equal((0, 2), (places.Limit.Used, places.Limit.Refusals));
    }

    [Fact]
    public async Task The_owner_with_the_most_bytes_gives_way_to_a_large_call()
    {
        var places = new WaitingRoom(TestLimits.CreateLimit(100, Sharing.TenantPlaces));
        var small = Enumerable.Range(0, 10).Select(_ => WaitAsync(places, "many", bytes: 1)).ToList();
        var large = Enumerable.Range(0, 3).Select(_ => WaitAsync(places, "large", bytes: 30)).ToList();

        var quiet = WaitAsync(places, "quiet", bytes: 35);

        foreach (var call in large[1..])
            Assert.Equal(LimitErrors.TooManyCalls, await GetRejectionAsync(call));
        _release.SetResult(1);
        Assert.Equal(12, (await Task.WhenAll([.. small, large[0], quiet])).Sum());
    }

    [Fact]
    public async Task A_canceled_call_frees_its_place_and_a_single_call_may_have_any_size()
    {
        var places = new WaitingRoom(TestLimits.CreateLimit(1, Sharing.TenantPlaces));
        using var cancellation = new CancellationTokenSource();
        var canceled = WaitAsync(places, "a", cancellation: cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);

        var next = WaitAsync(places, "b", bytes: 1_000);
        _release.SetResult(1);

        Assert.Equal(1, await next);
    }

    [Fact]
    public async Task A_network_with_many_addresses_gives_way_to_another_one()
    {
        var places = new WaitingRoom(TestLimits.CreateLimit(10, Sharing.AddressPlaces));
        var flood = Enumerable.Range(0, 10).Select(number => WaitAsync(places, TestLimits.CallerAt($"fd00:1::{number}"))).ToList();

        var quiet = Enumerable.Range(0, 4).Select(_ => WaitAsync(places, TestLimits.CallerAt("fd00:2::1"))).ToList();

        await Until.TrueAsync("the flood has lost four places", () => flood.Count(static call => call.IsFaulted) == 4);
        _release.SetResult(1);
        Assert.Equal(4, (await Task.WhenAll(quiet)).Sum());
    }

    private static async Task<Status> GetRejectionAsync(Task call) => (await Assert.ThrowsAsync<RpcException>(() => call)).Status;

    private Task<int> WaitAsync(WaitingRoom places, string owner, long bytes = 1, CancellationToken cancellation = default) =>
        WaitAsync(places, TestLimits.CallerOf(owner), bytes, cancellation);

    private Task<int> WaitAsync(WaitingRoom places, Caller caller, long bytes = 1, CancellationToken cancellation = default) =>
        places.HoldPlaceAsync<int>(caller, bytes, LimitErrors.TooManyCalls, ended => new(_release.Task.WaitAsync(ended)), cancellation)
        .AsTask();
}
