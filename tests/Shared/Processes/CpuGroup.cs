// SPDX-License-Identifier: Apache-2.0

namespace Raft.Processes;

/// <summary>A control group that limits the CPU time of one member, as a container does.</summary>
public static class CpuGroup
{
    /// <summary>Returns the start of a command line that runs the remaining words in the group.</summary>
    public static string[] Create(string name, int millicores)
    {
        const int DefaultPeriodMicroseconds = 100_000;

        var folder = Directory.CreateDirectory(FolderOf(name)).FullName;
        var limit = $"{folder}/{(ControlGroups.IsUnified ? "cpu.max" : "cpu.cfs_quota_us")}";
        if (!File.Exists(limit))
            throw new InvalidOperationException($"cannot limit the CPU time of {folder}; enable the cpu controller for its parent");
        File.WriteAllText(limit, $"{millicores * DefaultPeriodMicroseconds / 1000}");
        return ControlGroups.Enter(folder);
    }

    /// <summary>Removes a group whose processes have ended, if it exists.</summary>
    public static void Remove(string name) => ControlGroups.Remove(FolderOf(name));

    private static string FolderOf(string name) => ControlGroups.FolderOf("cpu", name);
}
