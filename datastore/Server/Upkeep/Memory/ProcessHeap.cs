// SPDX-License-Identifier: Apache-2.0

using System.Runtime;
using System.Runtime.InteropServices;

namespace Raft.Server.Upkeep.Memory;

/// <param name="MovableBytes">The objects that a compacting collection may have to move, including old garbage.</param>
internal readonly record struct HeapSize(long CommittedBytes, long MovableBytes);

/// <summary>The allocators, as far as <see cref="IdleMemory"/> and <see cref="BulkGarbage"/> control them.</summary>
internal interface IProcessHeap
{
    /// <summary>The size of all objects since the process started.</summary>
    long AllocatedBytes { get; }

    /// <summary>The same for the objects that the current thread has created.</summary>
    long ThreadAllocatedBytes { get; }

    /// <summary>The size of the small objects that the last collection has left.</summary>
    long SmallBytes { get; }

    HeapSize CollectYoung();

    /// <summary>Stops the process for a full collection that moves nothing.</summary>
    void CollectAll();

    /// <summary>Starts a full collection that does not stop the process, if the runtime permits one.</summary>
    void CollectInBackground();

    /// <summary>Stops the process, compacts the heap, and returns all unused managed and native memory to the system.</summary>
    HeapSize Shrink();
}

internal sealed class ProcessHeap : IProcessHeap
{
    /// <summary>The runtime lists the three generations of small objects, then the large objects, and then the pinned ones.</summary>
    private const int SmallHeaps = 3, MovableHeaps = 4;

    public long AllocatedBytes => GC.GetTotalAllocatedBytes();

    public long ThreadAllocatedBytes => GC.GetAllocatedBytesForCurrentThread();

    public long SmallBytes => Sum(GC.GetGCMemoryInfo(), SmallHeaps);

    public HeapSize CollectYoung()
    {
        // The runtime can turn this into a full collection, which must not block.
        GC.Collect(0, GCCollectionMode.Forced, blocking: false);
        return Measure();
    }

    public void CollectAll() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: true, compacting: false);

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
        var memory = GC.GetGCMemoryInfo();
        return new(memory.TotalCommittedBytes, Sum(memory, MovableHeaps));
    }

    private static long Sum(GCMemoryInfo memory, int heaps) =>
        memory.GenerationInfo[..heaps].ToArray().Sum(static heap => heap.SizeAfterBytes - heap.FragmentationAfterBytes);

    [DllImport("libc", EntryPoint = "malloc_trim")]
    private static extern int TrimMalloc(nuint keptBytes);
}
