// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Server.Calls.Admission.Reads;

/// <summary>
/// Counts how often the current thread has blocked. Unlike the elapsed time, this count does not grow while the thread waits for a core.
/// </summary>
internal static class ThreadSleeps
{
    /// <summary>Locks and garbage collections block a thread at most this often in a millisecond of work.</summary>
    public const int WithoutDiskMax = 3;

    private const int OwnThread = 1; // RUSAGE_THREAD
    private const int UsageFields = 18, VoluntarySwitches = 16; // ru_nvcsw in struct rusage

    /// <summary>Returns 0 on systems that do not report it.</summary>
    public static long Count()
    {
        Span<long> usage = stackalloc long[UsageFields];
        return OperatingSystem.IsLinux() && GetUsage(OwnThread, ref usage[0]) == 0 ? usage[VoluntarySwitches] : 0;
    }

    [DllImport("libc", EntryPoint = "getrusage")]
    private static extern int GetUsage(int who, ref long usage);
}
