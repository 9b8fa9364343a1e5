// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Access;

/// <summary>
/// The valid entries of a RaftUser's <c>spec.secret</c>. With an invalid one, the API server would reject the whole Secret, and its
/// credentials would no longer be renewed.
/// </summary>
internal sealed partial class SecretAdditions
{
    private static readonly string[] StandardKeys =
        ["type", "provider", "host", "port", "endpoints", "username", "password", "ca.crt", "tls.crt", "tls.key"];

    private readonly List<string> _mistakes = [];

    /// <param name="keys">The standard keys for which this user has a value.</param>
    public SecretAdditions(UserSecretSpec? spec, IReadOnlyCollection<string> keys)
    {
        Copies = Accept("keys", spec?.Keys, (key, source) =>
            StandardKeys.Contains(key) && key != source ? "cannot replace a standard key; write each entry as NEW-KEY: STANDARD-KEY"
            : !DataKey().IsMatch(key) ? "may contain only letters, digits, '-', '_' and '.'"
            : !keys.Contains(source) ? $"needs one of this user's keys ({string.Join(", ", keys)}), got '{source}'"
            : null);
        Metadata = GivenMetadata.Of(
            Accept("labels", spec?.Labels, (name, value) => CheckName(name) ?? (value is "" || Word().IsMatch(value)
                ? null
                : "needs a value of at most 63 letters, digits, '-', '_' and '.' that starts and ends with a letter or digit")),
            Accept("annotations", spec?.Annotations, (name, _) => CheckName(name)));
    }

    /// <summary>The additional keys, each with the standard key whose value it gets.</summary>
    public Dictionary<string, string> Copies { get; }

    public GivenMetadata Metadata { get; }

    public Finding? Problem => _mistakes is [] ? null : new(false, "InvalidSecret", string.Join("; ", _mistakes));

    private static string? CheckName(string name) => name.Split('/') switch
    {
        ["raft.io", _] => "is reserved for the operator",
        [var word] when Word().IsMatch(word) => null,
        [{ Length: <= 253 } domain, var word] when Domain().IsMatch(domain) && Word().IsMatch(word) => null,
        _ => "is not a valid name; use a form such as team or example.com/team",
    };

    [GeneratedRegex(@"^(?!\.\z|\.\.)[-._a-zA-Z0-9]{1,253}\z")]
    private static partial Regex DataKey();

    [GeneratedRegex(@"^[a-zA-Z0-9]([-._a-zA-Z0-9]{0,61}[a-zA-Z0-9])?\z")]
    private static partial Regex Word();

    [GeneratedRegex(LocalReference.NamePattern)]
    private static partial Regex Domain();

    private Dictionary<string, string> Accept(string field, IDictionary<string, string>? entries, Func<string, string, string?> check)
    {
        var valid = new Dictionary<string, string>();
        foreach (var (name, value) in entries?.AsEnumerable() ?? [])
        {
            if (check(name, value) is { } mistake)
                _mistakes.Add($"'{name}' in spec.secret.{field} {mistake}");
            else
                valid[name] = value;
        }

        return valid;
    }
}
