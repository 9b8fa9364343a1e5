// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Raft.Operator.Extensions.CustomResources;

/// <summary>
/// Rejects CEL rules that read an optional field without checking that it is set. Such a rule fails with "no such key": the API server
/// rejects either the CRD (if the rule fails on a default value) or every resource that omits the field.
/// </summary>
internal static partial class RuleCheck
{
    /// <summary>Checks all rules in <paramref name="schema"/>.</summary>
    /// <exception cref="ArgumentException">A rule reads an unknown field, or an optional field without a check.</exception>
    public static void Verify(JsonObject schema, string path)
    {
        if (schema["properties"] is JsonObject properties)
        {
            foreach (var rule in schema["x-kubernetes-validations"]?.AsArray() ?? [])
                Verify((string)rule!["rule"]!, schema, properties, path);
            foreach (var (name, property) in properties)
                Verify(property!.AsObject(), $"{path}.{name}");
        }

        if (schema["items"] is JsonObject items)
            Verify(items, $"{path}[]");
        if (schema["additionalProperties"] is JsonObject values)
            Verify(values, $"{path}[]");
    }

    private static void Verify(string rule, JsonObject schema, JsonObject properties, string path)
    {
        var required = schema["required"]?.AsArray().Select(name => (string)name!).ToHashSet(StringComparer.Ordinal) ?? [];
        foreach (var field in Field().Matches(rule).Select(match => match.Value).Distinct(StringComparer.Ordinal))
        {
            var name = field[(field.IndexOf('.', StringComparison.Ordinal) + 1)..];
            if (properties[name] is not { } property)
                throw new ArgumentException($"the rule '{rule}' of {path} reads {field}, which does not exist");
            // The API server always sets the metadata of a resource.
            if (name == "metadata" || required.Contains(name) || property["default"] is not null)
                continue;
            if (!rule.Contains($"has({field})", StringComparison.Ordinal))
            {
                throw new ArgumentException(
                    $"the rule '{rule}' of {path} reads {field}, which can be absent: check has({field}) first, or give the field a "
                    + "default");
            }
        }
    }

    [GeneratedRegex(@"\b(self|oldSelf)\.[A-Za-z_][A-Za-z0-9_]*\b(?!\()")]
    private static partial Regex Field();
}
