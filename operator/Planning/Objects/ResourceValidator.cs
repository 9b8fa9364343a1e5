// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Objects;

internal static partial class ResourceValidator
{
    /// <summary>Container runtimes reject lower limits.</summary>
    private const int MemoryLimitMin = 6 << 20;

    /// <summary>Returns an error for each request or limit with which Kubernetes cannot run a pod.</summary>
    public static IEnumerable<string> Validate(string path, ResourceRequirementsSpec? resources)
    {
        var requests = resources?.Requests ?? new Dictionary<string, string>();
        var limits = resources?.Limits ?? new Dictionary<string, string>();
        foreach (var problem in Validate($"{path}.requests", requests).Concat(Validate($"{path}.limits", limits)))
            yield return problem;
        foreach (var (name, limit) in limits)
        {
            if (name == "memory" && Parse(limit) is > 0 and < MemoryLimitMin)
                yield return $"{path}.limits.memory is too small: '{limit}'; write mebibytes as in 512Mi, because m means a thousandth";
            else if (requests.TryGetValue(name, out var request) && Parse(request) > Parse(limit))
                yield return $"{path}.requests.{name} ({request}) exceeds its limit ({limit}); lower the request or raise the limit";
        }
    }

    private static IEnumerable<string> Validate(string path, IDictionary<string, string> quantities)
    {
        foreach (var (name, value) in quantities)
        {
            if (!Name().IsMatch(name))
                yield return $"{path}.{name} is not a resource; expected a name such as cpu or memory";
            else if (Parse(value) is null)
                yield return $"{path}.{name} is not a quantity: '{value}'; expected a value such as 0.5, 500m or 2Gi";
        }
    }

    private static decimal? Parse(string text)
    {
        try
        {
            return Quantity().IsMatch(text) ? new ResourceQuantity(text).ToDecimal() : null;
        }
        catch (Exception error) when (error is OverflowException or FormatException or ArgumentException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"^[+]?([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]{1,2})?\z")]
    private static partial Regex Quantity();

    [GeneratedRegex("^(cpu|memory|ephemeral-storage|hugepages-.+|.+/.+)$")]
    private static partial Regex Name();
}
