// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using KubeOps.Abstractions.Builder;
using KubeOps.Abstractions.Reconciliation;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.LeaderElection;
using Raft.Operator.Extensions.Reconciliation;

namespace Raft.Operator.Extensions.Tests.Reconciliation;

public sealed class WatchdogTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly Leadership _leadership = new();
    private readonly V1ConfigMap _entity = Entity("a", "1");
    private readonly Watchdog _watchdog;

    public WatchdogTests()
    {
        var settings = new OperatorSettingsBuilder();
        settings.ParallelReconciliation.MaxParallelReconciliations = 1;
        _watchdog = new(_leadership, settings.Build(), new(new(), NullLogger<Recoveries>.Instance), _time);
        _leadership.Acquire();
    }

    [Fact]
    public async Task A_requeue_that_does_not_happen_is_found_once()
    {
        await RunAsync(_entity, _ => Task.CompletedTask, requeueAfter: TimeSpan.FromSeconds(2));

        Assert.Empty(After(Watchdog.DelayMax));
        Assert.Equal([ObjectKey.Of(_entity)], After(TimeSpan.FromSeconds(2)));
        Assert.Empty(After(Watchdog.DelayMax));
    }

    [Theory]
    [InlineData("1", 0)]
    [InlineData("2", 1)]
    public async Task A_change_is_overdue_unless_a_reconciliation_has_seen_it(string version, int overdue)
    {
        await RunAsync(_entity, _ => Task.CompletedTask);

        _watchdog.ExpectChange(Entity("a", version));

        Assert.Equal(overdue, After(Watchdog.DelayMax).Count);
    }

    [Fact]
    public async Task Nothing_is_overdue_on_a_standby_or_behind_busy_workers()
    {
        var busy = new TaskCompletionSource();
        var running = RunAsync(Entity("b", "1"), _ => busy.Task);
        _watchdog.Expect(_entity, TimeSpan.Zero);
        Assert.Empty(After(TimeSpan.FromMinutes(1)));

        busy.SetResult();
        await running;
        _leadership.Lose();
        Assert.Empty(After(TimeSpan.FromMinutes(1)));

        _leadership.Acquire();
        Assert.Single(After(Watchdog.DelayMax));
    }

    [Fact]
    public async Task Nothing_is_overdue_while_the_queue_starts_other_entries_late()
    {
        _watchdog.Expect(Entity("b", "1"), TimeSpan.Zero);
        _watchdog.Expect(_entity, TimeSpan.Zero);
        _time.Advance(Watchdog.DelayMax);
        await RunAsync(Entity("b", "1"), _ => Task.CompletedTask);
        Assert.Empty(After(Watchdog.DelayMax / 2));
        Assert.Single(After(Watchdog.DelayMax));
    }

    [Fact]
    public void Each_further_recovery_of_an_entry_waits_longer()
    {
        _watchdog.Expect(_entity, TimeSpan.Zero);
        Assert.Single(After(Watchdog.DelayMax));
        _watchdog.Expect(_entity, TimeSpan.Zero);
        Assert.Empty(After(Watchdog.DelayMax));
        Assert.Single(After(Watchdog.DelayMax));
    }

    [Fact]
    public async Task A_reconciliation_without_progress_is_canceled_and_retried()
    {
        var running = RunAsync(_entity, stop => Task.Delay(Timeout.Infinite, stop));
        _watchdog.Allow(_entity, 2 * Watchdog.DurationMax);
        _time.Advance(Watchdog.DurationMax);
        Assert.False(running.IsCompleted);

        _time.Advance(Watchdog.DurationMax);

        Assert.NotNull((await running).RequeueAfter);
        Assert.Null(_watchdog.Problem);
    }

    [Fact]
    public void A_reconciliation_that_ignores_its_cancellation_fails_the_liveness_check()
    {
        _ = RunAsync(_entity, _ => new TaskCompletionSource().Task);

        _time.Advance(3 * Watchdog.DurationMax);

        Assert.Contains("space/a hangs", _watchdog.Problem);
    }

    private static V1ConfigMap Entity(string name, string version) =>
        new() { Metadata = new() { Name = name, NamespaceProperty = "space", ResourceVersion = version } };

    private List<ObjectKey> After(TimeSpan delay)
    {
        _time.Advance(delay);
        return _watchdog.TakeOverdue<V1ConfigMap>(_ => true);
    }

    private Task<ReconciliationResult<V1ConfigMap>> RunAsync(
        V1ConfigMap entity, Func<CancellationToken, Task> work, TimeSpan? requeueAfter = null) => _watchdog.RunAsync(
        entity,
        async (_, stop) =>
        {
            await work(stop);
            return ReconciliationResult<V1ConfigMap>.Success(entity, requeueAfter);
        },
        TestContext.Current.CancellationToken);
}
