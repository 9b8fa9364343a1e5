// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Raft.Server.Limits;

namespace Raft.ServerComponents.Tests;

/// <summary>Tests how calls reserve memory, using a budget of 1,000 bytes.</summary>
public sealed class MemoryBudgetTests
{
    private static readonly Caller One = At("10.0.0.1");
    private static readonly Caller Other = At("10.0.0.2");

    private readonly MemoryBudget _budget = new(1000);

    [Fact]
    public void A_single_client_cannot_reserve_the_whole_budget()
    {
        using var first = _budget.CreateReservation(One);
        Assert.True(first.TryReserve(700));
        using var second = _budget.CreateReservation(One);
        Assert.False(second.TryReserve(100));
        using var other = _budget.CreateReservation(Other);
        Assert.True(other.TryReserve(250));
        Assert.False(other.TryReserve(100));
        first.Dispose();
        Assert.True(second.TryReserve(100));
    }

    [Fact]
    public void Each_user_at_an_address_has_its_own_share_even_if_it_was_identified_after_its_call_began()
    {
        var late = At("10.0.0.1");
        using var first = _budget.CreateReservation(late);
        late.User = "a";
        Assert.True(first.TryReserve(700));

        Assert.False(_budget.CreateReservation(At("10.0.0.1", "a")).TryReserve(100));
        Assert.True(_budget.CreateReservation(At("10.0.0.1", "b")).TryReserve(100));
        Assert.True(_budget.CreateReservation(At("10.0.0.2", "a")).TryReserve(100));
    }

    [Fact]
    public void Memory_that_is_lent_cannot_be_reserved_until_it_returns()
    {
        var kept = 0.25;
        var budget = new MemoryBudget(1000, () => kept);
        using Reservation first = budget.CreateReservation(One), second = budget.CreateReservation(Other);
        Assert.True(first.TryReserve(150));
        Assert.False(second.TryReserveSpare(50));
        Assert.False(second.TryReserve(150));

        kept = 1;
        Assert.True(second.TryReserve(700));
    }

    [Fact]
    public void A_lone_call_can_exceed_the_budget()
    {
        using var reservation = _budget.CreateReservation(One);
        Assert.True(reservation.TryReserve(900));
        Assert.True(reservation.TryReserve(9000));
        using var further = _budget.CreateReservation(Other);
        Assert.False(further.TryReserve(1));
    }

    [Fact]
    public async Task Clients_take_turns_and_no_new_call_passes_those_that_wait()
    {
        using var holder = _budget.CreateReservation(At("127.0.0.1"));
        Assert.True(holder.TryReserve(900));
        List<Reservation> calls = [.. new[] { One, One, One, Other }.Select(client => _budget.CreateReservation(client))];
        var waits = calls.ConvertAll(static call =>
            call.ReserveAsync(600, TimeSpan.MaxValue, TimeProvider.System, TestContext.Current.CancellationToken).AsTask());

        Assert.False(_budget.CreateReservation(At("10.0.0.3")).TryReserve(1));
        Assert.False(_budget.CreateReservation(At("10.0.0.3")).TryReserveSpare(1));
        holder.Dispose();
        foreach (var next in new[] { 0, 3, 1, 2 })
        {
            Assert.True(await waits[next]);
            Assert.Equal(600, _budget.ReservedBytes);
            calls[next].Dispose();
        }
    }

    [Fact]
    public async Task A_client_that_waits_for_its_own_share_delays_no_other_and_leaves_nothing_when_it_cancels()
    {
        using var leaving = new CancellationTokenSource();
        Assert.True(_budget.CreateReservation(One).TryReserve(700));
        var waiting = _budget.CreateReservation(One).ReserveAsync(400, TimeSpan.MaxValue, TimeProvider.System, leaving.Token).AsTask();

        Assert.True(_budget.CreateReservation(Other).TryReserve(200));
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);

        Assert.True(_budget.CreateReservation(One).TryReserve(50));
        Assert.Equal(950, _budget.ReservedBytes);
    }

    [Fact]
    public async Task A_reservation_waits_until_enough_memory_is_released_or_it_times_out()
    {
        var time = new FakeTimeProvider();
        using var first = _budget.CreateReservation(One);
        Assert.True(first.TryReserve(900));
        using var second = _budget.CreateReservation(Other);
        var waiting = second.ReserveAsync(300, TimeSpan.FromSeconds(5), time, TestContext.Current.CancellationToken).AsTask();
        first.Release(100);
        Assert.False(waiting.IsCompleted);
        first.Release(100);
        Assert.True(await waiting);

        waiting = first.ReserveAsync(300, TimeSpan.FromSeconds(5), time, TestContext.Current.CancellationToken).AsTask();
        Assert.False(waiting.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(5));
        Assert.False(await waiting);
        Assert.Equal(1000, _budget.ReservedBytes);
    }

    private static Caller At(string address, string? user = null) =>
        new(new DefaultHttpContext { Connection = { RemoteIpAddress = IPAddress.Parse(address) } }.Features) { User = user };
}
