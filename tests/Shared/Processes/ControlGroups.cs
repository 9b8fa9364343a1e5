// SPDX-License-Identifier: Apache-2.0

namespace Raft.Processes;

/// <summary>Finds the folders of control groups, in both versions of their file system.</summary>
internal static class ControlGroups
{
    private const string Root = "/sys/fs/cgroup";

    public static bool IsUnified => File.Exists($"{Root}/cgroup.controllers");

    public static string FolderOf(string controller, string name)
    {
        // In version 2, a group with processes cannot have children with limits, apart from the root.
        if (IsUnified)
            return $"{Root}/{name}";

        var own = File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':', 3))
            .FirstOrDefault(fields => fields[1].Split(',').Contains(controller))?[2];
        return $"{Root}/{controller}{(Directory.Exists($"{Root}/{controller}{own}") ? own : "")}/{name}";
    }

    /// <summary>Returns the start of a command line that runs the remaining words in the group.</summary>
    public static string[] Enter(string folder) => ["sh", "-c", "echo $$ > \"$0/cgroup.procs\" && exec \"$@\"", folder];

    public static void Remove(string folder)
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder);
    }
}
