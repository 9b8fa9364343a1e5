// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using Microsoft.Extensions.Time.Testing;
using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Limits;
using static Raft.Limits.Tests.TestLimits;

namespace Raft.Limits.Tests;

public sealed class FairLimiterTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(50)]
    public async Task A_small_request_of_a_quiet_user_passes_the_queued_large_ones(int busyUsers)
    {
        var turns = CreateLimiter(capacity: 100);
        var running = turns.TryAcquire(caller: null, 100)!;
        var busy = Enumerable.Range(0, 50).Select(i => turns.AcquireAsync(CallerOf($"busy{i % busyUsers}"), 100, Stop).AsTask()).ToList();
        var quiet = turns.AcquireAsync(CallerOf("quiet"), 1, Stop);

        running.Dispose();

        using (await quiet)
            Assert.DoesNotContain(busy, waiter => waiter.IsCompleted);
        foreach (var waiter in busy)
            (await waiter).Dispose();
        Assert.NotNull(turns.TryAcquire(caller: null, 100));
    }

    [Theory]
    [InlineData(1, "fd00:1::beef")]
    [InlineData(50, "fd00:2::1")]
    [InlineData(50, "10.0.0.1")]
    public async Task A_login_passes_the_queue_of_another_IPv6_address_or_network(int busyAddresses, string quietAddress)
    {
        var turns = CreateLimiter(capacity: 1, Sharing.AddressTurns);
        var running = turns.TryAcquire(caller: null, 1)!;
        var waiting = Enumerable.Range(0, 50).Select(i => turns.AcquireAsync(CallerAt($"fd00:1::{i % busyAddresses}"), 1, Stop).AsTask())
            .ToList();
        var quiet = turns.AcquireAsync(CallerAt(quietAddress), 1, Stop).AsTask();
        waiting.Add(quiet);

        running.Dispose();
        for (Task<Permit> next; (next = await Task.WhenAny(waiting)) != quiet; waiting.Remove(next))
            (await next).Dispose();

        Assert.InRange(waiting.Count, 49, 51);
    }

    [Fact]
    public async Task A_stream_of_small_requests_does_not_starve_one_that_exceeds_the_capacity()
    {
        var turns = CreateLimiter(capacity: 10);
        var running = turns.TryAcquire(caller: null, 1)!;
        var large = turns.AcquireAsync(CallerOf("large"), 20, Stop).AsTask();
        for (var i = 0; i < 19; i++)
            (await turns.AcquireAsync(CallerOf($"small{i}"), 1, Stop)).Dispose();

        var next = turns.AcquireAsync(CallerOf("small"), 1, Stop).AsTask();
        running.Dispose();

        using (await large)
            Assert.False(next.IsCompleted);
    }

    [Fact]
    public async Task Rejected_waits_leave_no_trace()
    {
        var turns = CreateLimiter(capacity: 1);
        var stuck = turns.TryAcquire(caller: null, 1)!;
        var waiting = turns.AcquireAsync(CallerOf("a"), 1, TestContext.Current.CancellationToken).AsTask();

        turns.RejectWaiting(static () => new TimeoutException());

        await Assert.ThrowsAsync<TimeoutException>(() => waiting);
        stuck.Dispose();
        Assert.NotNull(turns.TryAcquire(caller: null, 1));
    }

    [Fact]
    public async Task A_canceled_waiter_lets_those_behind_it_start()
    {
        var turns = CreateLimiter(capacity: 10, Sharing.None);
        using var running = turns.TryAcquire(caller: null, 5)!;
        using var cancellation = new CancellationTokenSource();
        var large = turns.AcquireAsync(caller: null, 8, cancellation.Token).AsTask();
        var small = turns.AcquireAsync(caller: null, 3, Stop).AsTask();
        Assert.Equal(5, turns.Limit.Used);

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => large);
        Assert.Equal(8, turns.Limit.Used);
        Assert.Equal(3, (await small).Amount);
    }

    [Theory]
    [InlineData("growing")]
    [InlineData("other")]
    public async Task A_growing_permit_goes_before_a_smaller_call_that_has_waited_longer(string earlierUser)
    {
        var turns = CreateLimiter(capacity: 10);
        var growing = turns.TryAcquire(CallerOf("growing"), 4)!;
        var running = turns.TryAcquire(CallerOf("running"), 6)!;
        var earlier = turns.AcquireAsync(CallerOf(earlierUser), 5, Stop).AsTask();
        var growth = growing.GrowAsync(6, TimeSpan.FromDays(1), new FakeTimeProvider(), Stop).AsTask();

        running.Dispose();

        Assert.Equal(10, growing.Amount);
        Assert.True(await growth);
        growing.Dispose();
        Assert.Equal(5, (await earlier).Amount);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_caller_that_neither_holds_nor_waits_is_forgotten(bool hasShares)
    {
        var turns = CreateLimiter(capacity: 4, hasShares ? Sharing.ThreeQuarters : Sharing.UserTurns);

        var user = await WaitAndLeaveAsync(turns);

        await Until.TrueAsync("nothing refers to the user", () =>
        {
            GC.Collect();
            return !user.IsAlive;
        });
        GC.KeepAlive(turns);
    }

    [Fact]
    public async Task Reads_leave_a_core_to_writes_but_long_ones_do_not_block_the_next()
    {
        var time = new FakeTimeProvider();
        var limiter = new ExpensiveReadLimiter(Create(), getCommitIndex: () => 1, time);
        using var release = new ManualResetEventSlim();
        var running = limiter.RunAsync(CallerOf("a"), () => release.Wait(TimeSpan.FromMinutes(1), Stop), Stop);
        var startedAt = time.GetUtcNow();
        var next = limiter.RunAsync(CallerOf("b"), time.GetUtcNow, Stop);

        await Until.TrueAsync("the next read has run", () =>
        {
            time.Advance(TimeSpan.FromMilliseconds(20));
            return next.IsCompleted;
        });

        release.Set();
        Assert.True(await next >= startedAt.AddMilliseconds(200));
        Assert.True(await running);
    }

    [Fact]
    public async Task A_read_that_waits_for_the_disk_gets_further_threads_despite_writes()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems do not count a thread's sleeps.");
        var limiter = new ExpensiveReadLimiter(Create(), getCommitIndex: () => 1, TimeProvider.System);
        using var readers = new CountdownEvent(2);

        await limiter.RunAsync(CallerOf("a"), () =>
        {
            limiter.RunSteps(count: 3, Step, onProgress: static () => { }, hasOtherClients: static () => true);
            return true;
        }, Stop);

        void Step(int number)
        {
            for (var block = 0; block < 10; block++)
                Thread.Sleep(1);
            if (number > 0 && !readers.Signal())
                Assert.True(readers.Wait(TimeSpan.FromMinutes(1), Stop), "The steps did not run at once.");
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<WeakReference> WaitAndLeaveAsync(FairLimiter turns)
    {
        var user = new string('u', 8);
        var running = turns.TryAcquire(caller: null, 4)!;
        var waiting = turns.AcquireAsync(CallerOf(user), 1, Stop);
        running.Dispose();
        (await waiting).Dispose();
        await Task.Yield(); // leaves the stack of the wait, which still refers to the permit
        return new(user);
    }
}
