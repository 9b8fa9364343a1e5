// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Operator.Host;

/// <summary>Periodically returns unused memory to the operating system, as the Go runtime does.</summary>
/// <remarks>
/// An idle operator allocates too little to trigger a full garbage collection. After a burst of reconciliations, it would therefore retain
/// the closed connections, including their native TLS state.
/// </remarks>
internal sealed class MemoryTrimmer : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(2);

    private delegate int MallocTrim(nuint padding);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Only glibc has this function. Without it, glibc releases free memory only at the top of its heap.
        var trimNativeHeap = NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out var address)
            ? Marshal.GetDelegateForFunctionPointer<MallocTrim>(address)
            : null;
        using var timer = new PeriodicTimer(Interval);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            GC.WaitForPendingFinalizers();
            trimNativeHeap?.Invoke(0);
        }
    }
}
