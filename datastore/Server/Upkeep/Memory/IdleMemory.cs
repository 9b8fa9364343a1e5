// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Upkeep.Memory;

/// <summary>
/// Returns the memory of garbage to the system while the process is idle. The runtime collects only after allocations, so an idle member
/// would keep all that its start or its last burst of work has left behind. Not thread-safe.
/// </summary>
/// <param name="pauseMax">The longest time for which a collection may stop the member.</param>
/// <param name="getRequests">Returns a number that grows with each write and each read.</param>
internal sealed class IdleMemory(IProcessHeap heap, TimeSpan pauseMax, Func<long> getRequests)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>Heartbeats, probes and a few requests per second allocate less than this in one interval.</summary>
    private const long IdleBytesMax = 4 << 20;

    /// <summary>A follower allocates little for a write, but its pause can still delay the client.</summary>
    private const long IdleRequestsMax = 25;

    /// <summary>The growth of the heap that is worth a pause.</summary>
    private const long GrowthBytesMin = 8 << 20;

    /// <summary>The time to mark and move small objects, which are the slowest kind.</summary>
    private static readonly TimeSpan PausePerMebibyte = TimeSpan.FromMilliseconds(2.5);

    private long _allocatedBytes;
    private long _requests;
    private long _leastBytes;
    private bool _knowsLiveSize;

    /// <summary>Call this at each <see cref="Interval"/>.</summary>
    public void Check()
    {
        (var earlierBytes, _allocatedBytes) = (_allocatedBytes, heap.AllocatedBytes);
        (var earlierRequests, _requests) = (_requests, getRequests());
        if (_allocatedBytes - earlierBytes > IdleBytesMax || _requests - earlierRequests > IdleRequestsMax)
        {
            _knowsLiveSize = false;
            return;
        }

        // Otherwise, the heartbeats would slowly fill the whole budget for new objects.
        var size = heap.CollectYoung();
        _leastBytes = Math.Min(_leastBytes, size.CommittedBytes);
        if (size.CommittedBytes - _leastBytes < GrowthBytesMin)
        {
            return;
        }

        if (PausePerMebibyte * size.MovableBytes / (1 << 20) <= pauseMax)
        {
            _leastBytes = heap.Shrink().CommittedBytes;
        }
        else if (!_knowsLiveSize)
        {
            // The size may include old garbage. If the rest is too large too, the runtime returns its unused regions by and by.
            _knowsLiveSize = true;
            heap.CollectInBackground();
        }
    }
}
