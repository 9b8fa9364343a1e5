// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Text.RegularExpressions;
using Raft.AgentApi;
using Raft.Client.Commands;
using Raft.Client.Settings;

namespace Raft.Agent.Commands;

/// <summary>Finds mistakes in variables. Ignoring one could store an unencrypted backup, or delete backups that should stay.</summary>
internal static partial class VariableCheck
{
    private static readonly string[] OfOperator =
    [
        AgentProtocol.TaskVariable, AgentProtocol.HomeVariable, AgentProtocol.NamespaceVariable, AgentProtocol.ExpiryVariable,
        AgentProtocol.SiteVariable,
    ];

    /// <summary>Returns the cause and the remedy of each mistake.</summary>
    /// <param name="flags">Those of all commands, because one file of variables can serve several.</param>
    public static List<string> FindMistakes(IEnumerable<Option> flags, IReadOnlyDictionary<string, string> environment)
    {
        var known = flags.OfType<VariableOption>().Select(static flag => flag.Variable);
        var given = environment.Keys.Select(static name => name.TrimStart(SettingText.ByteOrderMark)).Order().ToList();
        var used = given.Intersect(known).ToList();
        var unknown =
            from name in given.Except(used).Except(OfOperator)
            where name.StartsWith(CommandContext.VariablePrefix, StringComparison.OrdinalIgnoreCase) || Critical().IsMatch(name)
            where !Variables.IsOfService(name)
            select $"unknown variable {name}; correct its name, which --help shows for each flag, or unset it";

        // A template has probably lacked its value.
        var blank =
            from name in used
            where Critical().IsMatch(name) && Variables.FindExact(environment.GetValueOrDefault, name)?.Trim() is "\"\"" or "''"
            select $"{name} has only quotes; give it a value, or unset it";
        return [.. unknown, .. blank, .. Variables.FindQuotedPaths(environment.GetValueOrDefault, used)];
    }

    /// <summary>The encryption and the retention, also with a wrong prefix. Other RAFT_ variables belong to the server.</summary>
    [GeneratedRegex(@"(?i)^\s*R[AFT]{3}.*(ENCRYPT|PREVIOUS_KEY|KEEP_(LAST|DAILY|WEEKLY|MONTHLY)|RECOVERY_WINDOW)")]
    private static partial Regex Critical();
}
