// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Http;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Calls.Admission.Watches;

namespace Raft.Limits.Tests;

public sealed class WatchSchedulerTests
{
    [Fact]
    public async Task Other_callers_do_not_block_a_thread_while_one_caller_waits_for_the_hub()
    {
        var stop = TestContext.Current.CancellationToken;
        var scheduler = new WatchScheduler(TestLimits.Create(), new(TestLimits.Create(), TimeProvider.System), TimeProvider.System);
        using var release = new ManualResetEventSlim();
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var first = Task.Run(async () => await scheduler.CallHubAsync(() =>
        {
            entered.SetResult();
            release.Wait(stop);
        }), stop);
        await entered.Task;

        var second = scheduler.CallHubAsync(static () => { }).AsTask();

        Assert.False(second.IsCompleted);
        release.Set();
        await Task.WhenAll(first, second);
    }

    [Fact]
    public async Task A_stream_waits_for_the_memory_of_a_large_event_until_another_stream_releases_it()
    {
        var budget = new ResponseBudget(TestLimits.WithResponseBytes(1 << 20), TimeProvider.System);
        var scheduler = new WatchScheduler(TestLimits.Create(), budget, TimeProvider.System);
        var first = await scheduler.ReserveAsync(new DefaultHttpContext(), 1 << 20);

        var waiting = scheduler.ReserveAsync(new DefaultHttpContext(), 1 << 19).AsTask();
        Assert.Equal(1 << 20, budget.ReservedBytes);
        first.Dispose();

        using var second = await waiting;
        Assert.Equal(1 << 19, budget.ReservedBytes);
    }

    [Fact]
    public async Task A_read_starts_after_the_previous_read_has_released_its_thread()
    {
        var scheduler = new WatchScheduler(TestLimits.Create(), new(TestLimits.Create(), TimeProvider.System), TimeProvider.System);
        var stop = TestContext.Current.CancellationToken;
        var background = new TaskCompletionSource<int>();
        using var scanning = new ManualResetEventSlim();
        using var cancellation = new CancellationTokenSource();
        var first = scheduler.ReadAsync(Scan, stop);

        // A read can only be canceled while it waits for its turn.
        var waiting = scheduler.ReadAsync(static () => Task.FromResult(2), cancellation.Token);
        await cancellation.CancelAsync();
        var error = await Record.ExceptionAsync(() => waiting);
        scanning.Set();

        Assert.IsAssignableFrom<OperationCanceledException>(error);
        Assert.Equal(3, await scheduler.ReadAsync(static () => Task.FromResult(3), stop));
        Assert.False(first.IsCompleted);

        Task<int> Scan()
        {
            scanning.Wait(stop);
            return background.Task;
        }
    }
}
