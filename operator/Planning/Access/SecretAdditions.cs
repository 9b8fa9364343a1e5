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
            Accept("labels", spec?.Labels, MetadataSyntax.CheckLabel),
            Accept("annotations", spec?.Annotations, (name, _) => MetadataSyntax.CheckAnnotation(name)));
    }

    /// <summary>The additional keys, each with the standard key whose value it gets.</summary>
    public Dictionary<string, string> Copies { get; }

    public GivenMetadata Metadata { get; }

    public Finding? Problem => _mistakes is [] ? null : new(false, "InvalidSecret", string.Join("; ", _mistakes));

    [GeneratedRegex(@"^(?!\.\z|\.\.)[-._a-zA-Z0-9]{1,253}\z")]
    private static partial Regex DataKey();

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
