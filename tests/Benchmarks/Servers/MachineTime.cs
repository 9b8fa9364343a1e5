// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Benchmarks.Servers;

/// <summary>The time of all cores since the machine has started, in the kernel's ticks.</summary>
/// <param name="Idle">The time with nothing to run, which includes waiting for a disk.</param>
/// <param name="Total">All time, including what a hypervisor has given to other machines.</param>
internal readonly record struct MachineTime(long Idle, long Total)
{
    /// <summary>The first line is "cpu", followed by the times user, nice, system, idle, iowait, irq, softirq and steal.</summary>
    public static MachineTime Read()
    {
        var times = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..9]
            .Select(static time => long.Parse(time, CultureInfo.InvariantCulture)).ToList();
        return new(times[3] + times[4], times.Sum());
    }

    public static double GetIdlePercentSince(MachineTime start)
    {
        var now = Read();
        return 100.0 * (now.Idle - start.Idle) / (now.Total - start.Total);
    }
}
