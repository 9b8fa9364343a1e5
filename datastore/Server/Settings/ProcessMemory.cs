// SPDX-License-Identifier: Apache-2.0

using System.Runtime;
using System.Runtime.InteropServices;

namespace Raft.Server.Settings;

/// <summary>Finds the memory of this process, and configures the allocators to stay within it.</summary>
internal static class ProcessMemory
{
    /// <summary>The heap size up to which a blocking collection takes much less than an election timeout.</summary>
    private const long SmallHeapBytes = 320L << 20;

    /// <summary>The memory for the small objects of a start, and again for its large ones.</summary>
    private const long StartBytes = 40L << 20;

    private const int ArenasMax = -8; // M_ARENA_MAX in malloc.h
    private const int MappedBytesMin = -3; // M_MMAP_THRESHOLD

    /// <summary>The container's memory limit, or else the memory of the machine.</summary>
    public static MemoryLimits Detected { get; } = Detect(GC.GetGCMemoryInfo());

    public static void Configure()
    {
        if (!Detected.IsDedicated)
        {
            return;
        }

        // By default, garbage may fill three quarters of a container, which leaves too little for RocksDB.
        AppContext.SetData("GCHeapHardLimit", (ulong)Detected.HeapBytes);
        GC.RefreshMemoryLimit();
        if (Detected.HeapBytes <= SmallHeapBytes)
        {
            // Large requests can fill a small heap before a background collection has finished.
            GCSettings.LatencyMode = GCLatencyMode.Batch;
        }

        if (OperatingSystem.IsLinux())
        {
            // With one arena per thread, the memory that one of RocksDB's threads frees is not reused by the others.
            _ = SetMallocOption(ArenasMax, 1);

            // Return write buffers and large values to the kernel when they are freed, so that the managed heap can use their memory.
            _ = SetMallocOption(MappedBytesMin, 256 * 1024);
        }
    }

    /// <summary>
    /// Postpones the first garbage collection until the member has started. Many objects of the start stay, so each collection
    /// would only move them again. The runtime returns to its usual policy once the memory is used up, or at once if it lacks the memory.
    /// </summary>
    public static void PostponeCollections() => GC.TryStartNoGCRegion(StartBytes);

    /// <summary>The runtime reports three quarters of a container's limit, but all of a machine. Its threshold is in between.</summary>
    private static MemoryLimits Detect(GCMemoryInfo memory) => memory.TotalAvailableMemoryBytes < memory.HighMemoryLoadThresholdBytes
        ? new(memory.TotalAvailableMemoryBytes * 4 / 3)
        : new(memory.TotalAvailableMemoryBytes, IsDedicated: false);

    [DllImport("libc", EntryPoint = "mallopt")]
    private static extern int SetMallocOption(int option, int value);
}
