// SPDX-License-Identifier: Apache-2.0

using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace Raft.Client.Settings;

/// <summary>Splits a file into arguments. Its lines often come from a shell script, with quotes, comments and backslashes.</summary>
public static partial class FlagFile
{
    public static List<SettingValue> Read(string path) =>
    [
        .. SettingText.ReadFile(path).Split('\r', '\n').Select(SettingText.Trim).Where(static line => !line.StartsWith('#'))
            .SelectMany(Split),
    ];

    private static IEnumerable<SettingValue> Split(string line) =>
        Word().Matches(line).TakeWhile(static word => word.Value != "#").Where(static word => word.Value != "\\").SelectMany(Unquote);

    private static IEnumerable<SettingValue> Unquote(Match word) => word.Groups["quoted"] is { Success: true } quoted
        ? [new(word.Groups["flag"].Value + quoted.Value, word.Value.Replace("\"", "", StringComparison.Ordinal))]
        : CommandLineParser.SplitCommandLine(word.Value).Select(static text => new SettingValue(text));

    /// <summary>Single quotes count only around a whole word or value, so that an apostrophe in a name stays.</summary>
    [GeneratedRegex("""(?<flag>-[\w-]+[=:])?'(?<quoted>[^']*)'(?=\s|$)|(?:"[^"]*"?|[^\s"])+""")]
    private static partial Regex Word();
}
