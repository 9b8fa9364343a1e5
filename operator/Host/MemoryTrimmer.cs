// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Operator.Host;

/// <summary>Periodically returns unused memory to the operating system, as the Go runtime does.</summary>
/// <remarks>
/// An idle operator allocates too little to trigger a full garbage collection. After a burst of reconciliations, it would therefore retain
/// the closed connections, including their native TLS state.
/// </remarks>
internal static class MemoryTrimmer
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(2);

    private delegate int MallocTrim(nuint padding);

    /// <summary>Trims the process until the returned timer is disposed.</summary>
    public static Timer Start() => new(static _ => Trim(), state: null, Interval, Interval);

    private static void Trim()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        GC.WaitForPendingFinalizers();

        // On its own, glibc releases free memory only at the top of its heap. Other C libraries do not have this function.
        if (NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out var address))
            _ = Marshal.GetDelegateForFunctionPointer<MallocTrim>(address)(0);
    }
}
