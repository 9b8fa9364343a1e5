// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Processes;

/// <summary>A control group that limits the memory of one member, including its page cache, as a container does.</summary>
public static class MemoryGroup
{
    /// <summary>Whether this process can create groups, which usually needs root.</summary>
    public static bool IsAvailable()
    {
        var name = $"raft-probe-{Environment.ProcessId}";
        try
        {
            Create(name, 1L << 30);
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or InvalidOperationException)
        {
            return false;
        }
        finally
        {
            Remove(name);
        }
    }

    /// <summary>Removes a group whose processes have ended, if it exists.</summary>
    public static void Remove(string name) => ControlGroups.Remove(FolderOf(name));

    /// <summary>Returns the start of a command line that runs the remaining words in the group.</summary>
    public static string[] Create(string name, long bytes)
    {
        var folder = Directory.CreateDirectory(FolderOf(name)).FullName;
        var (limit, swap) = ControlGroups.IsUnified
            ? ("memory.max", "memory.swap.max")
            : ("memory.limit_in_bytes", "memory.swappiness");
        if (!File.Exists($"{folder}/{limit}"))
            throw new InvalidOperationException($"cannot limit the memory of {folder}; enable the memory controller for its parent");
        File.WriteAllText($"{folder}/{limit}", bytes.ToString(CultureInfo.InvariantCulture));
        if (File.Exists($"{folder}/{swap}"))
            File.WriteAllText($"{folder}/{swap}", "0");
        return ControlGroups.Enter(folder);
    }

    private static string FolderOf(string name) => ControlGroups.FolderOf("memory", name);
}
