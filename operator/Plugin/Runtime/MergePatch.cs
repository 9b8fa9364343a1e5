// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>JSON merge patches (RFC 7386).</summary>
internal static class MergePatch
{
    public static JsonNode Apply(JsonNode? target, JsonNode patch)
    {
        if (patch is not JsonObject changes)
            return patch.DeepClone();

        var result = (target as JsonObject)?.DeepClone().AsObject() ?? [];
        foreach (var (name, change) in changes)
        {
            if (change is null)
                result.Remove(name);
            else
                result[name] = Apply(result[name], change);
        }

        return result;
    }

    /// <summary>Lets a patch remove the fields that only the previous manifest has, as <c>kubectl apply</c> does.</summary>
    public static void AddRemovals(JsonObject patch, JsonObject previous)
    {
        foreach (var (name, value) in previous)
        {
            if (!patch.TryAdd(name, null) && patch[name] is JsonObject inner && value is JsonObject earlier)
                AddRemovals(inner, earlier);
        }
    }
}
