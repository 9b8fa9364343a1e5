// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.Reconciliation;

namespace Raft.Operator.Extensions.Tests.Reconciliation;

public sealed class KeyedLoopsTests : IDisposable
{
    private static readonly ObjectKey First = new("test", "first");

    private readonly Channel<Run> _runs = Channel.CreateUnbounded<Run>();
    private readonly CancellationTokenSource _stop = new(TimeSpan.FromMinutes(1));
    private readonly KeyedLoops<StrongBox<int>> _loops;

    public KeyedLoopsTests() => _loops = new(
        (key, count, _) =>
        {
            var run = new Run(key, ++count.Value, new());
            _runs.Writer.TryWrite(run);
            return run.Result.Task;
        },
        parallel: 1, TimeProvider.System, _stop.Token);

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
        _loops.Dispose();
    }

    [Fact]
    public async Task A_change_during_a_run_is_not_lost_even_if_that_run_ends_the_loop()
    {
        _loops.Trigger(First);
        var run = await NextAsync();
        _loops.Trigger(First);
        run.Result.SetResult(null);

        Assert.Equal(2, (await NextAsync()).Number);
    }

    [Fact]
    public async Task A_loop_runs_again_after_its_delay_or_earlier_after_a_change()
    {
        _loops.Trigger(First);
        (await NextAsync()).Result.SetResult(TimeSpan.Zero);
        (await NextAsync()).Result.SetResult(TimeSpan.FromHours(1));
        _loops.Trigger(First);

        Assert.Equal(3, (await NextAsync()).Number);
    }

    [Fact]
    public async Task A_waiting_loop_leaves_its_worker_to_the_others()
    {
        _loops.Trigger(First);
        var run = await NextAsync();
        _loops.Trigger(new("test", "second"));
        run.Result.SetResult(TimeSpan.FromHours(1));

        Assert.Equal("second", (await NextAsync()).Key.Name);
    }

    private ValueTask<Run> NextAsync() => _runs.Reader.ReadAsync(_stop.Token);

    private sealed record Run(ObjectKey Key, int Number, TaskCompletionSource<TimeSpan?> Result);
}
