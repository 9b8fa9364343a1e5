// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Server.Limits;

namespace Raft.ServerComponents.Tests;

public sealed class BacklogTests
{
    private readonly TaskCompletionSource<int> _release = new();

    [Fact]
    public async Task One_owner_can_use_all_places_and_loses_its_newest_to_another()
    {
        var backlog = new Backlog(callsMax: 3, LimitErrors.TooManyCalls);
        var flood = Enumerable.Range(0, 3).Select(_ => WaitAsync(backlog, "busy")).ToList();
        Assert.Equal(LimitErrors.TooManyCalls, await GetRejectionAsync(WaitAsync(backlog, "busy")));

        var quiet = WaitAsync(backlog, "quiet");

        Assert.Equal(LimitErrors.TooManyCalls, await GetRejectionAsync(flood[2]));
        _release.SetResult(1);
        Assert.Equal(3, (await Task.WhenAll(flood[0], flood[1], quiet)).Sum());
        Assert.Equal(0, backlog.Calls);
    }

    [Fact]
    public async Task The_owner_with_the_most_bytes_makes_room_for_a_large_call()
    {
        var backlog = new Backlog(callsMax: 100, LimitErrors.TooManyCalls, bytesMax: 100);
        var small = Enumerable.Range(0, 10).Select(_ => WaitAsync(backlog, "many", bytes: 1)).ToList();
        var large = Enumerable.Range(0, 3).Select(_ => WaitAsync(backlog, "large", bytes: 30)).ToList();

        var quiet = WaitAsync(backlog, "quiet", bytes: 35);

        foreach (var call in large[1..])
            Assert.Equal(LimitErrors.NoMemoryForRequest, await GetRejectionAsync(call));
        _release.SetResult(1);
        Assert.Equal(12, (await Task.WhenAll([.. small, large[0], quiet])).Sum());
    }

    [Fact]
    public async Task A_canceled_call_frees_its_place_and_a_single_call_may_have_any_size()
    {
        var backlog = new Backlog(callsMax: 1, LimitErrors.TooManyCalls, bytesMax: 1);
        using var cancellation = new CancellationTokenSource();
        var canceled = backlog.WaitAsync<int>("a", bytes: 1, ended => new(_release.Task.WaitAsync(ended)), cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);

        var next = WaitAsync(backlog, "b", bytes: 1_000);
        _release.SetResult(1);

        Assert.Equal(1, await next);
    }

    private static async Task<Status> GetRejectionAsync(Task call) => (await Assert.ThrowsAsync<RpcException>(() => call)).Status;

    private Task<int> WaitAsync(Backlog backlog, string owner, long bytes = 0) => backlog
        .WaitAsync<int>(owner, bytes, ended => new(_release.Task.WaitAsync(ended)), TestContext.Current.CancellationToken).AsTask();
}
