// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.Client.Settings;

namespace Raft.Agent.Commands;

/// <summary>The variables that the libraries of the stores read from the process by themselves.</summary>
internal static partial class ProviderVariables
{
    /// <summary>Returns the variables to set, so that a file from Windows equals a clean one. A null value removes one.</summary>
    public static IEnumerable<(string Name, string? Value)> FindRepairs(IReadOnlyDictionary<string, string> environment) =>
        from pair in environment
        let name = pair.Key.TrimStart(SettingText.ByteOrderMark)
        where OfProvider().IsMatch(name)
        let value = SettingText.CleanSecret(pair.Value)
        select (name, value is "" ? null : value);

    public static IEnumerable<string> FindQuoted(IReadOnlyDictionary<string, string> environment) =>
        from pair in environment
        where OfProvider().IsMatch(pair.Key) && SettingText.IsQuoted(pair.Value.Trim())
        select pair.Key;

    [GeneratedRegex("^(AWS_|AZURE_|GOOGLE_|(?i:(HTTPS?|ALL|NO)_PROXY$))")]
    private static partial Regex OfProvider();
}
