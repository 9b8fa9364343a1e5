// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Server.Settings;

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
        var missing = GetMissingPart(path);
        if (isForShell || missing.Contains('$', StringComparison.Ordinal) || missing.Contains('`', StringComparison.Ordinal))
            return "only a shell interprets ~, $, `, # and \\. Write the full path in --data-dir, with a space before a final \\";
        if (missing.Contains('%', StringComparison.Ordinal) || missing.Contains("{{", StringComparison.Ordinal))
            return "its name has % or {{, as a template that was not filled in does. Write the full path in --data-dir";
        return missing is [.., var last] && (char.IsWhiteSpace(last) || char.GetUnicodeCategory(last) == UnicodeCategory.Format)
            ? "its name ends with a space or an invisible character. Remove that"
            : null;
    }

    /// <summary>Returns the end of the path that the member would create. Any name is right for a directory that exists.</summary>
    private static string GetMissingPart(string path)
    {
        var existing = path;
        while (existing is [_, ..] && !Directory.Exists(existing))
            existing = Path.GetDirectoryName(existing);
        return path[(existing?.Length ?? 0)..].TrimEnd('/');
    }
}
