// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Robustness.Tests.Testbed;

/// <summary>A control group that limits the memory of one member, as a container does. <c>cleanup.sh</c> removes it.</summary>
internal static class MemoryGroup
{
    private const string Root = "/sys/fs/cgroup";

    /// <summary>Returns the start of a command line that runs the remaining words in the group.</summary>
    public static string[] Create(string name, long bytes)
    {
        // In version 2, a group with processes cannot have children with limits, apart from the root.
        var isUnified = File.Exists($"{Root}/cgroup.controllers");
        var own = File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':', 3))
            .FirstOrDefault(fields => fields[1] == "memory")?[2];
        var folder = isUnified ? $"{Root}/{name}" : $"{Root}/memory{(Directory.Exists($"{Root}/memory{own}") ? own : "")}/{name}";
        Directory.CreateDirectory(folder);
        var (limit, swap) = isUnified ? ("memory.max", "memory.swap.max") : ("memory.limit_in_bytes", "memory.swappiness");
        if (!File.Exists($"{folder}/{limit}"))
            throw new InvalidOperationException($"cannot limit the memory of {folder}; enable the memory controller for its parent");
        File.WriteAllText($"{folder}/{limit}", bytes.ToString(CultureInfo.InvariantCulture));
        if (File.Exists($"{folder}/{swap}"))
            File.WriteAllText($"{folder}/{swap}", "0");
        return ["sh", "-c", "echo $$ > \"$0/cgroup.procs\" && exec \"$@\"", folder];
    }
}
