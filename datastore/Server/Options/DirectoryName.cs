// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Options;

/// <summary>Refuses to create a data directory whose name was misread. The member would start empty, without its data.</summary>
internal static class DirectoryName
{
    /// <summary>Returns the cause and the remedy, or null.</summary>
    public static string? FindProblem(string path) => FindCause(path) is { } cause && !Directory.Exists(path)
        ? $"the data directory '{path.ReplaceLineEndings(" ")}' does not exist, and {cause}. To use this very name, create the directory"
        : null;

    private static string? FindCause(string path)
    {
        if (path.Any(char.IsControl))
            return "its name has a control character, such as a line end from Windows. Save the script with the line ends of Linux";
        if (path.Contains('\uFFFD', StringComparison.Ordinal))
            return "its name is not valid UTF-8. Save the file as UTF-8";

        var isForShell = path.StartsWith('~')
            || path.StartsWith('$')
            || path.Contains("${", StringComparison.Ordinal)
            || path.Contains("$(", StringComparison.Ordinal)
            || path.Contains(" #", StringComparison.Ordinal)
            || (path.Contains('\\', StringComparison.Ordinal) && !OperatingSystem.IsWindows());
        return isForShell
            ? "only a shell interprets ~, $, # and \\. Write the full path in --data-dir, with a space before a final \\"
            : null;
    }
}
