// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Time.Testing;
using Raft.Limits.Tests;
using Raft.Server.Limits;
using Raft.Server.Limits.Pacing;

namespace Raft.ServerComponents.Tests;

public sealed class FleetQueueTests : IDisposable
{
    private static readonly int Streams = 20 * FleetQueue.GroupSize;

    private readonly Queue<Action> _threadPool = [];
    private readonly FakeTimeProvider _time = new();
    private readonly Limit _limit = TestLimits.Create().WideChanges;
    private readonly FleetQueue _queue;
    private readonly List<Action> _streams;
    private readonly List<int> _woken = [];

    public FleetQueueTests()
    {
        _queue = new(_threadPool.Enqueue, _limit, _time);
        _streams = [.. Enumerable.Range(0, Streams).Select(number => _queue.Defer(() => _woken.Add(number)))];
    }

    public void Dispose() => _queue.Dispose();

    [Fact]
    public void Without_writes_each_stream_is_woken_once_and_other_work_runs_between_the_groups()
    {
        Change();
        Change();

        for (var groups = 1; groups <= Streams / FleetQueue.GroupSize; groups++)
        {
            Assert.Single(_threadPool);
            _threadPool.Dequeue()();
            Assert.Equal(groups * FleetQueue.GroupSize, _woken.Count);
        }

        RunThreadPool();
        Assert.Equal(Enumerable.Range(0, Streams), _woken);
    }

    [Fact]
    public void A_fleet_that_needs_little_time_never_waits_for_a_write_in_flight()
    {
        _queue.Observe(hasWritesInFlight: true);
        for (var changes = 1; changes <= 100; changes++)
        {
            Change();
            RunThreadPool(msPerGroup: 1);
            Assert.Equal(changes * Streams, _woken.Count);
            _time.Advance(TimeSpan.FromMilliseconds(100));
        }
    }

    [Fact]
    public void A_fleet_that_keeps_the_pool_busy_gives_way_until_the_writes_have_ended_and_its_wait_is_reported()
    {
        _queue.Observe(hasWritesInFlight: true);
        Change();
        RunThreadPool(msPerGroup: 10);
        Assert.InRange(_woken.Count, 1, Streams / 2);
        Assert.Equal(1, _queue.UsedPart);

        _queue.Observe(hasWritesInFlight: false);
        RunThreadPool(msPerGroup: 10);

        Assert.Equal(Streams, _woken.Count);
        Assert.True(_limit.Waited > Streams * TimeSpan.FromMilliseconds(100));
    }

    [Fact]
    public void Beside_constant_writes_a_busy_fleet_gets_the_share_that_its_limit_states()
    {
        _queue.Observe(hasWritesInFlight: true);
        var started = _time.GetTimestamp();
        while (_time.GetElapsedTime(started) < TimeSpan.FromSeconds(10))
        {
            Change();
            if (_threadPool.TryDequeue(out var work))
                work();
            _time.Advance(TimeSpan.FromMilliseconds(1));
        }

        var busyPart = _woken.Count / (double)FleetQueue.GroupSize / 10_000;
        var statedPart = _limit.Size / 200.0; // percent of two cores
        Assert.InRange(busyPart, statedPart / 2, statedPart * 1.05);
    }

    [Fact]
    public void An_overdue_stream_is_woken_although_the_share_is_used_up()
    {
        _queue.Observe(hasWritesInFlight: true);
        Change();
        RunThreadPool(msPerGroup: 100);
        Assert.NotEqual(Streams, _woken.Count);

        _time.Advance(FleetQueue.DelayMax);
        RunThreadPool(msPerGroup: 100);

        Assert.Equal(Streams, _woken.Count);
    }

    private void Change() => _streams.ForEach(static wake => wake());

    private void RunThreadPool(int msPerGroup = 0)
    {
        while (_threadPool.TryDequeue(out var work))
        {
            _time.Advance(TimeSpan.FromMilliseconds(msPerGroup));
            work();
        }
    }
}
