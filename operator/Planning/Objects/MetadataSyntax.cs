// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Objects;

/// <summary>Checks labels and annotations from a spec. Each method returns the rest of a sentence about a mistake, or null.</summary>
internal static partial class MetadataSyntax
{
    public static string? CheckLabel(string name, string value) => CheckName(name) ?? (value is "" || Word().IsMatch(value)
        ? null
        : "needs a value of at most 63 letters, digits, '-', '_' and '.' that starts and ends with a letter or digit");

    /// <summary>Kubernetes ignores the case when it validates the name of an annotation.</summary>
    public static string? CheckAnnotation(string name) =>
        CheckName(string.Concat(name.Select(letter => char.IsAsciiLetterUpper(letter) ? char.ToLowerInvariant(letter) : letter)));

    private static string? CheckName(string name) => name.Split('/') switch
    {
        ["raft.io", _] => "is reserved for the operator",
        [var word] when Word().IsMatch(word) => null,
        [{ Length: <= 253 } domain, var word] when Domain().IsMatch(domain) && Word().IsMatch(word) => null,
        _ => "is not a valid name; use a form such as team or example.com/team",
    };

    [GeneratedRegex(@"^[a-zA-Z0-9]([-._a-zA-Z0-9]{0,61}[a-zA-Z0-9])?\z")]
    private static partial Regex Word();

    [GeneratedRegex(LocalReference.NamePattern)]
    private static partial Regex Domain();
}
