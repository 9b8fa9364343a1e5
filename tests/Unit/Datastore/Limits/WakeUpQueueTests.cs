// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Calls.Admission.Watches;

namespace Raft.Limits.Tests;

public sealed class WakeUpQueueTests
{
    private static readonly int GroupSize = WakeUpQueue.GroupSize;

    private readonly Queue<Action> _threadPool = [];

    [Fact]
    public void Wakes_the_next_group_of_streams_after_the_thread_pool_has_dequeued_the_previous_group()
    {
        var queue = new WakeUpQueue(_threadPool.Enqueue);
        var signals = Enumerable.Range(0, (2 * GroupSize) + 1).Select(_ => queue.CreateSignal()).ToList();
        var waits = signals.Select(static signal => signal.WaitAsync(TestContext.Current.CancellationToken)).ToList();

        signals.ForEach(static signal => signal.Set());

        Assert.Equal(GroupSize, CountWoken());
        _threadPool.Dequeue()();
        Assert.Equal(2 * GroupSize, CountWoken());
        _threadPool.Dequeue()();
        Assert.Equal(signals.Count, CountWoken());
        Assert.Empty(_threadPool);

        int CountWoken() => waits.Count(static wait => wait.IsCompleted);
    }

    [Fact]
    public void A_stream_that_is_signaled_repeatedly_is_queued_only_once()
    {
        var signal = new WakeUpQueue(_threadPool.Enqueue).CreateSignal();
        for (var i = 0; i < 10 * GroupSize; i++)
        {
            signal.Set();
        }

        _threadPool.Dequeue()();

        Assert.Empty(_threadPool);
    }
}
