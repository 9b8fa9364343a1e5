// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Raft.Server.Limits;

namespace Raft.Limits.Tests;

/// <summary>Tests how calls reserve memory, using a budget of 1,000 bytes.</summary>
public sealed class PermitTests
{
    private static readonly Caller One = At("10.0.0.1");
    private static readonly Caller Other = At("10.0.0.2");

    private readonly FairLimiter _budget = TestLimits.CreateLimiter(1000, Sharing.ThreeQuarters);

    [Fact]
    public void A_single_client_cannot_reserve_the_whole_budget()
    {
        using var first = _budget.CreatePermit(One);
        Assert.True(first.TryGrow(700));
        using var second = _budget.CreatePermit(One);
        Assert.False(second.TryGrow(100));
        using var other = _budget.CreatePermit(Other);
        Assert.True(other.TryGrow(250));
        Assert.False(other.TryGrow(100));
        first.Dispose();
        Assert.True(second.TryGrow(100));
    }

    [Fact]
    public void Each_user_at_an_address_has_its_own_share_even_if_it_was_identified_after_its_call_began()
    {
        var late = At("10.0.0.1");
        using var first = _budget.CreatePermit(late);
        late.User = "a";
        Assert.True(first.TryGrow(700));

        Assert.False(_budget.CreatePermit(At("10.0.0.1", "a")).TryGrow(100));
        Assert.True(_budget.CreatePermit(At("10.0.0.1", "b")).TryGrow(100));
        Assert.True(_budget.CreatePermit(At("10.0.0.2", "a")).TryGrow(100));
    }

    [Fact]
    public void Memory_that_is_lent_cannot_be_reserved_until_it_returns()
    {
        var kept = 0.25;
        _budget.Limit.GetKeptPart = () => kept;
        using Permit first = _budget.CreatePermit(One), second = _budget.CreatePermit(Other);
        Assert.True(first.TryGrow(150));
        Assert.False(second.TryGrowIntoSpare(50));
        Assert.False(second.TryGrow(150));

        kept = 1;
        Assert.True(second.TryGrow(700));
    }

    [Fact]
    public void A_lone_call_can_exceed_the_budget()
    {
        using var permit = _budget.CreatePermit(One);
        Assert.True(permit.TryGrow(900));
        Assert.True(permit.TryGrow(9000));
        using var further = _budget.CreatePermit(Other);
        Assert.False(further.TryGrow(1));
    }

    [Fact]
    public async Task Clients_take_turns_and_no_new_call_passes_those_that_wait()
    {
        using var holder = _budget.CreatePermit(At("127.0.0.1"));
        Assert.True(holder.TryGrow(900));
        List<Permit> calls = [.. new[] { One, One, One, Other }.Select(client => _budget.CreatePermit(client))];
        var waits = calls.ConvertAll(static call =>
            call.GrowAsync(600, TimeSpan.MaxValue, TimeProvider.System, TestContext.Current.CancellationToken).AsTask());

        Assert.False(_budget.CreatePermit(At("10.0.0.3")).TryGrow(1));
        Assert.False(_budget.CreatePermit(At("10.0.0.3")).TryGrowIntoSpare(1));
        holder.Dispose();
        foreach (var next in new[] { 0, 3, 1, 2 })
        {
            Assert.True(await waits[next]);
            Assert.Equal(600, _budget.Limit.Used);
            calls[next].Dispose();
        }
    }

    [Fact]
    public async Task A_client_that_waits_for_its_own_share_delays_no_other_and_leaves_nothing_when_it_cancels()
    {
        using var leaving = new CancellationTokenSource();
        Assert.True(_budget.CreatePermit(One).TryGrow(700));
        var waiting = _budget.CreatePermit(One).GrowAsync(400, TimeSpan.MaxValue, TimeProvider.System, leaving.Token).AsTask();

        Assert.True(_budget.CreatePermit(Other).TryGrow(200));
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);

        Assert.True(_budget.CreatePermit(One).TryGrow(50));
        Assert.Equal(950, _budget.Limit.Used);
    }

    [Fact]
    public async Task A_permit_waits_until_enough_memory_is_released_or_it_times_out()
    {
        var time = new FakeTimeProvider();
        using var first = _budget.CreatePermit(One);
        Assert.True(first.TryGrow(900));
        using var second = _budget.CreatePermit(Other);
        var waiting = second.GrowAsync(300, TimeSpan.FromSeconds(5), time, TestContext.Current.CancellationToken).AsTask();
        first.Release(100);
        Assert.False(waiting.IsCompleted);
        first.Release(100);
        Assert.True(await waiting);

        waiting = first.GrowAsync(300, TimeSpan.FromSeconds(5), time, TestContext.Current.CancellationToken).AsTask();
        Assert.False(waiting.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(5));
        Assert.False(await waiting);
        Assert.Equal(1000, _budget.Limit.Used);
    }

    private static Caller At(string address, string? user = null) =>
        new(new DefaultHttpContext { Connection = { RemoteIpAddress = IPAddress.Parse(address) } }.Features) { User = user };
}
