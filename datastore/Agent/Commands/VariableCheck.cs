// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Text.RegularExpressions;
using Raft.AgentApi;
using Raft.Client.Settings;

namespace Raft.Agent.Commands;

/// <summary>Finds misspelled variables. Ignoring one could store a backup without encryption, or delete backups that should stay.</summary>
/// <param name="flags">Those of all commands, because one file of variables can serve several.</param>
internal sealed partial class VariableCheck(IEnumerable<Option> flags)
{
    private const string Prefix = CommandContext.VariablePrefix;

    private static readonly string[] OfOperator =
        [AgentProtocol.TaskVariable, AgentProtocol.HomeVariable, AgentProtocol.NamespaceVariable, AgentProtocol.ExpiryVariable];

    /// <summary>The variables that the help names.</summary>
    private readonly List<string> _known =
        [.. flags.SelectMany(static flag => Documented().Matches(flag.Description ?? "")).Select(static match => match.Value)];

    /// <param name="changesData">Whether the command writes or deletes data that depends on the encryption or the retention.</param>
    /// <exception cref="FormatException">The command must not run.</exception>
    public void Run(IReadOnlyDictionary<string, string> environment, bool changesData, CommandOutput output)
    {
        foreach (var name in _known)
        {
            if (Variables.Find(environment.GetValueOrDefault, name) is { KeepsQuotes: true } value)
                output.Say($"warning: {name}: {value.QuotesWarning}.");
        }

        List<string> critical = [];
        var names = environment.Where(static pair => SettingText.Clean(pair.Value) != "").Select(static pair => pair.Key);
        foreach (var name in names.Select(static name => name.TrimStart(SettingText.ByteOrderMark)).Where(IsUnknown).Order())
        {
            var (nearest, isCritical) = FindNearest(name);
            output.Say($"warning: unknown variable {name}; the nearest name is {nearest}.");
            if (isCritical)
                critical.Add(name);
        }

        // A template has probably lacked its value.
        var blank = _known.Where(IsCritical).FirstOrDefault(
            name => Variables.Find(environment.GetValueOrDefault, name) is { Text: "", Literal: not "" });
        if (changesData && blank is not null)
            throw new FormatException($"nothing was written or deleted, because {blank} has only quotes. Give it a value, or unset it");

        if (changesData && critical.Count > 0)
        {
            throw new FormatException(
                $"nothing was written or deleted, because {string.Join(" and ", critical)} may be meant for the encryption or the "
                + "retention. Correct the name, or unset the variable");
        }
    }

    /// <summary>Returns the part of a name that differs between the settings.</summary>
    private static string GetStem(string name) => KnownPrefix().Replace(name.ToUpperInvariant().Replace('-', '_'), "");

    private static bool IsCritical(string name) => CriticalWord().IsMatch(GetStem(name));

    /// <summary>Counts the characters to insert, delete or replace (Levenshtein).</summary>
    private static int GetDistance(string from, string to)
    {
        var row = Enumerable.Range(0, to.Length + 1).ToArray();
        foreach (var character in from)
        {
            var diagonal = row[0]++;
            for (var i = 1; i < row.Length; i++)
                (diagonal, row[i]) = (row[i], Math.Min(Math.Min(row[i], row[i - 1]) + 1, diagonal + (character == to[i - 1] ? 0 : 1)));
        }

        return row[^1];
    }

    [GeneratedRegex("(?<=Variable: )[A-Z_]+")]
    private static partial Regex Documented();

    [GeneratedRegex("^(RAFT_?(AGENT)?|ETCDCTL)_*")]
    private static partial Regex KnownPrefix();

    [GeneratedRegex("CRYPT|KEY_?FILES|^KEY_?FILE|PREVIOUS|KEEP(?!_?ALIVE)|RETENTION|RETAIN|RECOVERY|WINDOW")]
    private static partial Regex CriticalWord();

    /// <summary>Other RAFT_ variables belong to the server, unless only their prefix differs from that of a critical setting.</summary>
    private bool IsUnknown(string name) => !_known.Contains(name) && !OfOperator.Contains(name) && !Variables.IsOfService(name)
        && (name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)
            || (name.StartsWith("RAFT", StringComparison.OrdinalIgnoreCase)
                && _known.Where(IsCritical).Any(known => name.EndsWith(GetStem(known), StringComparison.OrdinalIgnoreCase))));

    private (string Name, bool IsCritical) FindNearest(string name)
    {
        var stem = GetStem(name);
        var hasCriticalWord = IsCritical(name) || stem == "KEY";
        if (hasCriticalWord && _known.Find(known => IsCritical(known) && known.Contains(stem, StringComparison.Ordinal)) is { } longer)
            return (longer, true);

        var (nearest, distance) = _known.Where(known => !hasCriticalWord || IsCritical(known))
            .Select(known => (Name: known, Distance: GetDistance(stem, GetStem(known)))).MinBy(static one => one.Distance);
        return (nearest, hasCriticalWord || (IsCritical(nearest) && distance <= GetStem(nearest).Length / 2));
    }
}
