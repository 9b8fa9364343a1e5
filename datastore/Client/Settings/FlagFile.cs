// SPDX-License-Identifier: Apache-2.0

using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace Raft.Client.Settings;

/// <summary>Splits a file into arguments. Its lines often come from a shell script, with quotes, comments and backslashes.</summary>
public static partial class FlagFile
{
    public static List<string> Read(string path, ICollection<string> problems)
    {
        var lines = SettingText.ReadFile(path).Split('\r', '\n').Select(SettingText.Trim).Where(static line => !line.StartsWith('#'));
        List<string> arguments = [];
        foreach (var word in lines.SelectMany(Split))
        {
            if (word.Groups["quoted"] is not { Success: true } quoted)
            {
                arguments.AddRange(CommandLineParser.SplitCommandLine(word.Value));
                continue;
            }

            arguments.Add(word.Groups["flag"].Value + quoted.Value);
            if (QuotedPath.FindProblem($"'{quoted.Value}'") is { } problem)
                problems.Add($"{path}: {problem}");
        }

        return arguments;
    }

    private static IEnumerable<Match> Split(string line) =>
        Word().Matches(line).TakeWhile(static word => word.Value != "#").Where(static word => word.Value != "\\");

    /// <summary>Single quotes count only around a whole word or value, so that an apostrophe in a name stays.</summary>
    [GeneratedRegex("""(?<flag>-[\w-]+[=:])?'(?<quoted>[^']*)'(?=\s|$)|(?:"[^"]*"?|[^\s"])+""")]
    private static partial Regex Word();
}
