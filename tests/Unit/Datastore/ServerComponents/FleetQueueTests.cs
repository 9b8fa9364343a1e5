// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Time.Testing;
using Raft.Server.Pacing;

namespace Raft.ServerComponents.Tests;

public sealed class FleetQueueTests : IDisposable
{
    private static readonly int Streams = 3 * FleetQueue.GroupSize * FleetQueue.BatchesPerRound;

    private readonly Queue<Action> _threadPool = [];
    private readonly FakeTimeProvider _time = new();
    private readonly FleetQueue _queue;
    private readonly List<Action> _streams;
    private readonly List<int> _woken = [];

    public FleetQueueTests()
    {
        _queue = new(_threadPool.Enqueue, _time);
        _streams = [.. Enumerable.Range(0, Streams).Select(number => _queue.Defer(() => _woken.Add(number)))];
    }

    public void Dispose() => _queue.Dispose();

    [Fact]
    public void Without_writes_each_stream_is_woken_once_and_other_work_runs_between_the_groups()
    {
        Change();
        Change();

        for (var groups = 1; _threadPool.Count > 0; groups++)
        {
            Assert.Single(_threadPool);
            _threadPool.Dequeue()();
            Assert.Equal(groups * FleetQueue.GroupSize, _woken.Count);
        }

        Assert.Equal(Enumerable.Range(0, Streams), _woken);
    }

    [Fact]
    public void Streams_wait_behind_a_write_in_flight_until_it_is_applied()
    {
        _queue.Observe(applied: new(1), last: new(2));
        Change();
        RunThreadPool();
        Assert.Equal(Streams / FleetQueue.BatchesPerRound, _woken.Count);

        _queue.Observe(applied: new(2), last: new(2));
        RunThreadPool();

        Assert.Equal(Streams, _woken.Count);
    }

    [Fact]
    public void Under_constant_writes_every_stream_is_woken_in_each_round()
    {
        for (var batch = 1UL; batch <= 2 * FleetQueue.BatchesPerRound; batch++)
        {
            _queue.Observe(applied: new(batch), last: new(batch + 1));
            Change();
            RunThreadPool();
        }

        Assert.Equal([.. Enumerable.Range(0, Streams), .. Enumerable.Range(0, Streams)], _woken);
    }

    [Fact]
    public void Without_progress_in_the_log_the_queue_drains_freely_until_the_progress_resumes()
    {
        _queue.Observe(applied: new(1), last: new(2));
        Change();
        RunThreadPool();

        _time.Advance(FleetQueue.StallTime);
        RunThreadPool();
        Assert.Equal(Streams, _woken.Count);

        _woken.Clear();
        _queue.Observe(applied: new(2), last: new(3));
        Change();
        RunThreadPool();
        Assert.Equal(Streams / FleetQueue.BatchesPerRound, _woken.Count);
    }

    private void Change() => _streams.ForEach(static wake => wake());

    private void RunThreadPool()
    {
        while (_threadPool.TryDequeue(out var work))
            work();
    }
}
