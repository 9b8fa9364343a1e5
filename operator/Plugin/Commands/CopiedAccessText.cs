// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Operator.Plugin.Commands;

/// <summary>Lists the users and roles that a promoted cluster has kept from its source, with the commands that remove them.</summary>
internal static partial class CopiedAccessText
{
    public static IEnumerable<string> Describe(string @namespace, string cluster, IList<string>? users, IList<string>? roles)
    {
        if (users is not null || roles is not null)
            yield return "These users and roles from the source keep their access. Remove those that no client needs:";
        foreach (var (kind, names) in new[] { ("user", users), ("role", roles) })
        {
            foreach (var name in names ?? [])
                yield return $"  kubectl raft ctl -n {@namespace} {cluster} -- {kind} delete {Quote(name)}";
        }
    }

    /// <summary>The names come from the source, so they must stay text in a shell, and must not look like a flag.</summary>
    private static string Quote(string name) => PlainName().IsMatch(name)
        ? name
        : $"{(name.StartsWith('-') ? "-- " : "")}'{name.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    [GeneratedRegex(@"^[A-Za-z0-9][A-Za-z0-9_.:@/-]*\z")]
    private static partial Regex PlainName();
}
