// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Upkeep.Memory;

namespace Raft.ServerComponents.Tests;

public sealed class IdleMemoryTests
{
    private const long MiB = 1 << 20;

    private readonly FakeHeap _heap = new();
    private readonly IdleMemory _memory;
    private long _requests;

    public IdleMemoryTests() => _memory = new(_heap, pauseMax: TimeSpan.FromMilliseconds(100), () => _requests);

    [Fact]
    public void The_garbage_of_the_start_and_of_each_burst_is_returned_once()
    {
        foreach (var shrinks in new[] { 1, 2 })
        {
            Work(garbage: 20);
            Rest();

            Assert.Equal((shrinks, 10 * MiB), (_heap.Shrinks, _heap.Size.CommittedBytes));
        }
    }

    [Fact]
    public void A_busy_member_is_left_alone()
    {
        for (var interval = 0; interval < 100; interval++)
            Work(garbage: 0);

        Assert.Equal((0, 0, 0), (_heap.YoungCollections, _heap.BackgroundCollections, _heap.Shrinks));
    }

    [Fact]
    public void A_member_with_steady_small_requests_is_not_paused()
    {
        Work(garbage: 20);
        for (var interval = 0; interval < 100; interval++)
        {
            _requests += 400;
            _memory.Check();
        }

        Assert.Equal(0, _heap.Shrinks);
    }

    [Fact]
    public void Short_bursts_that_leave_little_cause_no_pause()
    {
        Rest();
        for (var burst = 0; burst < 5; burst++)
        {
            Work(garbage: 1);
            Rest();
        }

        Assert.Equal(1, _heap.Shrinks);
    }

    [Fact]
    public void A_large_heap_is_never_stopped()
    {
        _heap.LiveBytes = 200 * MiB;
        Work(garbage: 100);
        Rest();

        Assert.Equal((1, 0), (_heap.BackgroundCollections, _heap.Shrinks));
    }

    [Fact]
    public void A_heap_that_is_mostly_garbage_shrinks_after_a_collection_in_the_background()
    {
        Work(garbage: 500);
        Rest();

        Assert.Equal((1, 1, 10 * MiB), (_heap.BackgroundCollections, _heap.Shrinks, _heap.Size.CommittedBytes));
    }

    [Theory]
    [InlineData(10, 1, 0)]
    [InlineData(10, 300, 1)]
    [InlineData(200, 300, 0)]
    public void The_garbage_of_bulk_work_is_collected_at_once_if_that_is_the_shorter_pause(long live, long garbage, int collections)
    {
        (_heap.LiveBytes, _heap.AllocatedBytes) = (live * MiB, 5_000 * MiB);

        new BulkGarbage(_heap).RunAndCollect(() => _heap.AllocatedBytes += garbage * MiB);

        Assert.Equal(collections, _heap.FullCollections);
    }

    private void Work(long garbage)
    {
        _heap.AllocatedBytes += 100 * MiB;
        _heap.Size = new(Math.Max(_heap.LiveBytes, _heap.Size.CommittedBytes) + (garbage * MiB), _heap.LiveBytes + (garbage * MiB));
        _memory.Check();
    }

    private void Rest()
    {
        for (var interval = 0; interval < 100; interval++)
        {
            _heap.AllocatedBytes += MiB;
            _memory.Check();
        }
    }

    private sealed class FakeHeap : IProcessHeap
    {
        public long LiveBytes { get; set; } = 10 * MiB;

        public HeapSize Size { get; set; } = new(10 * MiB, 10 * MiB);

        public long AllocatedBytes { get; set; }

        public long ThreadAllocatedBytes => AllocatedBytes;

        public long SmallBytes => LiveBytes;

        public int FullCollections { get; private set; }

        public int YoungCollections { get; private set; }

        public int BackgroundCollections { get; private set; }

        public int Shrinks { get; private set; }

        public HeapSize CollectYoung()
        {
            YoungCollections++;
            return Size;
        }

        public void CollectAll() => FullCollections++;

        public void CollectInBackground() =>
            (BackgroundCollections, Size) = (BackgroundCollections + 1, Size with { MovableBytes = LiveBytes });

        public HeapSize Shrink()
        {
            Shrinks++;
            return Size = new(LiveBytes, LiveBytes);
        }
    }
}
