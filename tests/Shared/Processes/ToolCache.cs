// SPDX-License-Identifier: Apache-2.0

namespace Raft.Processes;

/// <summary>The directory into which the scripts install programs (<c>raft_cache</c> in <c>operator/deploy/prerequisites.sh</c>).</summary>
public static class ToolCache
{
    /// <param name="script">The script that installs the entry, for the error message.</param>
    public static string GetPath(string entry, string script)
    {
        var cache = Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } folder
            ? folder
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache");
        var path = Path.Combine(cache, "raft", entry);
        return Path.Exists(path) ? path : throw new InvalidOperationException($"{path} does not exist; run {script}");
    }
}
