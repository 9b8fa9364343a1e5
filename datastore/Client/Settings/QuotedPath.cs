// SPDX-License-Identifier: Apache-2.0

namespace Raft.Client.Settings;

/// <summary>
/// Finds data under a name that includes the quotes of a setting. A program that keeps quotes has created it, and the same setting without
/// them would select another, perhaps empty, directory.
/// </summary>
public static class QuotedPath
{
    /// <summary>Returns the cause and the remedy, or null.</summary>
    /// <param name="written">A value before its quotes are removed.</param>
    public static string? FindProblem(string? written)
    {
        var text = SettingText.Trim(written ?? "");

        // A member's default data directory is derived from its name.
        return SettingText.IsQuoted(text) && Array.Find([text, $"{text}.raft"], Path.Exists) is { } path
            ? $"the quotes in {text} are not part of the value, but {Path.GetFullPath(path)} exists. If it has the right data, move it to "
                + "the path without quotes. Then remove the quotes"
            : null;
    }
}
