// SPDX-License-Identifier: Apache-2.0

namespace Raft.Client.Settings;

/// <summary>The two readings of a variable, or of a word in a flag file.</summary>
/// <param name="Text">The intended value.</param>
/// <param name="Literal">With its quotes, as releases up to 0.5.0 have read it. They may have stored data under that name.</param>
public sealed record SettingValue(string Text, string Literal)
{
    public SettingValue(string text)
        : this(text, text)
    {
    }

    /// <summary>Whether the literal reading is a path that is in use, and must therefore stay.</summary>
    public bool KeepsQuotes => Literal != Text && HoldsData(Literal);

    public string Effective => KeepsQuotes ? Literal : Text;

    public string QuotesWarning =>
        $"The quotes in {Literal} count as part of the path, because {Path.GetFullPath(Literal)} holds data. To use "
        + $"{(Text.Length > 0 ? Text : "the default")} instead, stop the program, check which of the two has the right data, and remove "
        + "the quotes";

    private static bool HoldsData(string path)
    {
        try
        {
            return File.Exists(path) || (Directory.Exists(path) && Directory.EnumerateFileSystemEntries(path).Any());
        }
        catch (UnauthorizedAccessException)
        {
            // An error about its permissions is better than an empty store elsewhere.
            return true;
        }
    }
}
