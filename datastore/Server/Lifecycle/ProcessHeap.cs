// SPDX-License-Identifier: Apache-2.0

using System.Runtime;
using System.Runtime.InteropServices;

namespace Raft.Server.Lifecycle;

/// <param name="MovableBytes">The objects that a compacting collection may have to move, including old garbage.</param>
internal readonly record struct HeapSize(long CommittedBytes, long MovableBytes);

/// <summary>The allocators, as far as <see cref="IdleMemory"/> controls them.</summary>
internal interface IProcessHeap
{
    /// <summary>The size of all objects since the process started.</summary>
    long AllocatedBytes { get; }

    HeapSize CollectYoung();

    /// <summary>Starts a full collection that does not stop the process, if the runtime permits one.</summary>
    void CollectInBackground();

    /// <summary>Stops the process, compacts the heap, and returns all unused managed and native memory to the system.</summary>
    HeapSize Shrink();
}

internal sealed class ProcessHeap : IProcessHeap
{
    /// <summary>The three generations and the large objects. The pinned objects follow them.</summary>
    private const int MovableHeaps = 4;

    public long AllocatedBytes => GC.GetTotalAllocatedBytes();

    public HeapSize CollectYoung()
    {
        // The runtime can turn this into a full collection, which must not block.
        GC.Collect(0, GCCollectionMode.Forced, blocking: false);
        return Measure();
    }

    public void CollectInBackground()
    {
        if (GCSettings.LatencyMode != GCLatencyMode.Batch)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    }

    public HeapSize Shrink()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        if (OperatingSystem.IsLinux())
            _ = TrimMalloc(keptBytes: 0);
        return Measure();
    }

    private static HeapSize Measure()
    {
        var (memory, movableBytes) = (GC.GetGCMemoryInfo(), 0L);
        foreach (var heap in memory.GenerationInfo[..MovableHeaps])
            movableBytes += heap.SizeAfterBytes - heap.FragmentationAfterBytes;
        return new(memory.TotalCommittedBytes, movableBytes);
    }

    [DllImport("libc", EntryPoint = "malloc_trim")]
    private static extern int TrimMalloc(nuint keptBytes);
}
