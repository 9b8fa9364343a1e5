// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Raft.Storage;

/// <summary>Measures work without the time for which it has waited for a core or for the disk.</summary>
public static partial class ThreadClock
{
    private const int ThreadCpuClock = 3;

    /// <summary>Returns the CPU time of the calling thread. On other systems than Linux, it returns the elapsed time.</summary>
    public static TimeSpan Read() => OperatingSystem.IsLinux() && GetTime(ThreadCpuClock, out var time) == 0
        ? TimeSpan.FromSeconds(time.Seconds) + TimeSpan.FromTicks(time.Nanoseconds / TimeSpan.NanosecondsPerTick)
        : Stopwatch.GetElapsedTime(0);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, out TimeValue time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeValue(long Seconds, long Nanoseconds);
}
