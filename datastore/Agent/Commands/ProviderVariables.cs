// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.Client.Settings;

namespace Raft.Agent.Commands;

/// <summary>Repairs the variables that the libraries of the stores read from the process by themselves.</summary>
internal static partial class ProviderVariables
{
    /// <summary>Returns the variables to set. A null value removes one.</summary>
    public static IEnumerable<(string Name, string? Value)> FindRepairs(IReadOnlyDictionary<string, string> environment)
    {
        // A store cannot be asked which reading of a secret it knows. So quotes stay, and a carriage return goes only if others have one.
        var isFromWindows = environment.Values.Count(static value => value.EndsWith('\r')) > 1;
        return
            from pair in environment
            let name = pair.Key.TrimStart(SettingText.ByteOrderMark)
            where OfProvider().IsMatch(name)
            let exact = Variables.FindExact(environment.GetValueOrDefault, name)!
            let value = !Credential().IsMatch(name) ? Variables.Read(environment.GetValueOrDefault, name)
                : isFromWindows ? exact.TrimEnd('\r')
                : exact
            where value != environment.GetValueOrDefault(name)
            select (name, value is "" ? null : value);
    }

    /// <summary>Returns the names of the credentials whose quotes are sent to the store.</summary>
    public static IEnumerable<string> FindQuotedCredentials(IReadOnlyDictionary<string, string> environment) =>
        from pair in environment
        where Credential().IsMatch(pair.Key) && SettingText.IsQuoted(pair.Value.Trim())
        select pair.Key;

    [GeneratedRegex("^(AWS_|AZURE_|GOOGLE_|(?i:(HTTPS?|ALL|NO)_PROXY$))")]
    private static partial Regex OfProvider();

    [GeneratedRegex("^(AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY)|AZURE_.*(SECRET|PASSWORD))$")]
    private static partial Regex Credential();
}
