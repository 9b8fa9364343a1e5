// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Objects;

internal static partial class ResourceValidator
{
    /// <summary>Returns an error for each request or limit that is not a Kubernetes quantity.</summary>
    public static IEnumerable<string> Validate(string path, ResourceRequirementsSpec? resources) =>
        Validate($"{path}.requests", resources?.Requests).Concat(Validate($"{path}.limits", resources?.Limits));

    private static IEnumerable<string> Validate(string path, IDictionary<string, string>? quantities) =>
        from quantity in quantities ?? new Dictionary<string, string>()
        where !Quantity().IsMatch(quantity.Value)
        select $"{path}.{quantity.Key} is not a quantity: '{quantity.Value}'";

    [GeneratedRegex("^([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[mkMGTPE]|[eE][0-9]+)?$")]
    private static partial Regex Quantity();
}
