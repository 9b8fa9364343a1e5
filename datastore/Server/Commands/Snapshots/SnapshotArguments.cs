// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Commands.Snapshots;

/// <summary>Reads a command line as etcdutl does: flags can be anywhere, the last value counts, and an empty one means unset.</summary>
internal static class SnapshotArguments
{
    private static readonly string[] Switches =
        ["--skip-hash-check", "--mark-compacted", "--hold-cluster-version", "--dry-run", "--help", "-h", "-?"];

    /// <summary>Returns the arguments after the word <c>snapshot</c> with the flags last, or null if they are those of a server.</summary>
    public static string[]? Normalize(string[] arguments)
    {
        var words = new List<string>();
        var flags = new Dictionary<string, string?>();
        for (var i = 0; i < arguments.Length; i++)
        {
            if (arguments[i] == "--")
            {
                words.AddRange(arguments[(i + 1)..]);
                break;
            }

            if (!arguments[i].StartsWith('-'))
            {
                words.Add(arguments[i]);
                continue;
            }

            var (name, value) = Split(arguments[i]);
            flags[name] = value ?? (Switches.Contains(name) || i + 1 == arguments.Length ? null : arguments[++i]);
        }

        return words is [SnapshotCommands.Name, .. var rest]
            ? [.. rest, .. flags.Where(flag => flag.Value != "").Select(flag => flag.Value is null ? flag.Key : $"{flag.Key}={flag.Value}")]
            : null;
    }

    private static (string Name, string? Value) Split(string flag) => flag switch
    {
        "-w" => ("--write-out", null),
        ['-', 'w', .. var value] => ("--write-out", value.TrimStart('=')),
        _ => flag.Split('=', 2) is [var name, var value] ? (name, value) : (flag, null),
    };
}
