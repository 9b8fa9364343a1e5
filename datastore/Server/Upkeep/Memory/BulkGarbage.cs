// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Upkeep.Memory;

/// <summary>
/// Collects the large arrays that work such as a large delete leaves behind. The next collection of young objects would scan them although
/// they are garbage, for 0.2 s per million keys. A full collection skips them, so it runs instead if it is shorter.
/// </summary>
internal sealed class BulkGarbage(IProcessHeap heap)
{
    /// <summary>How many bytes of large arrays a collection scans in the time that it needs to mark a byte of small objects.</summary>
    private const int ScannedPerMarkedByte = 6;

    public void RunAndCollect(Action work)
    {
        var earlierBytes = heap.ThreadAllocatedBytes;
        work();
        if (heap.ThreadAllocatedBytes - earlierBytes > ScannedPerMarkedByte * heap.SmallBytes)
            heap.CollectAll();
    }
}
