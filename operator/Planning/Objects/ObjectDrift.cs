// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using k8s;
using k8s.Models;

namespace Raft.Operator.Planning.Objects;

/// <summary>
/// Compares an object with its desired state. Fields that the desired state does not contain are ignored, because they are API server
/// defaults or are managed by other controllers.
/// </summary>
internal static class ObjectDrift
{
    /// <summary>
    /// Lists that server-side apply merges by key. Extra items in these lists do not count as drift, because an apply cannot remove items
    /// owned by other field managers. If the operator removes one of its own items from the pod template, the change is detected through
    /// the template hash instead.
    /// </summary>
    private static readonly HashSet<string> KeyedLists =
    [
        "containers", "env", "hostAliases", "imagePullSecrets", "initContainers", "ownerReferences", "ports", "topologySpreadConstraints",
        "volumeMounts", "volumes",
    ];

    /// <summary>The fields of a pod that the API server omits if they are false or 0.</summary>
    private static readonly HashSet<string> OmittedIfZero =
        ["hostIPC", "hostPID", "hostPort", "initialDelaySeconds", "readOnly", "stdin", "stdinOnce", "tty"];

    /// <summary>Whether any desired field is missing from the existing object or has a different value.</summary>
    public static bool Differs(IKubernetesObject<V1ObjectMeta> desired, IKubernetesObject<V1ObjectMeta> existing)
    {
        if (ReferenceEquals(desired, existing))
            return false;
        using var expected = JsonDocument.Parse(KubernetesJson.Serialize((object)desired));
        using var actual = JsonDocument.Parse(KubernetesJson.Serialize((object)existing));
        return !Contains(actual.RootElement, expected.RootElement, isQuantity: false, isRoot: true);
    }

    private static bool Contains(JsonElement actual, JsonElement expected, bool isQuantity, bool isRoot = false, bool isMap = false)
    {
        switch (expected.ValueKind)
        {
            case JsonValueKind.Null:
                return true;
            case JsonValueKind.Object:
                return ContainsFields(actual, expected, isQuantity, isRoot, isMap);
            case JsonValueKind.Array:
                return actual.ValueKind == JsonValueKind.Array && ContainsItems(actual, expected, isQuantity);
            case JsonValueKind.String when isQuantity && actual.ValueKind == JsonValueKind.String:
                // The API server normalizes quantities, for example 1024Mi to 1Gi.
                return ParseQuantity(actual) == ParseQuantity(expected);
            case JsonValueKind.String:
                return actual.ValueKind == JsonValueKind.String && actual.GetString() == expected.GetString();
            default:
                return actual.ValueKind == expected.ValueKind && actual.GetRawText() == expected.GetRawText();
        }
    }

    private static bool ContainsFields(JsonElement actual, JsonElement expected, bool isQuantity, bool isRoot, bool isMap)
    {
        if (actual.ValueKind != JsonValueKind.Object)
            return expected.EnumerateObject().All(field => field.Value.ValueKind == JsonValueKind.Null);
        foreach (var field in expected.EnumerateObject())
        {
            // Items in a list response have no apiVersion or kind.
            if (isRoot && field.Name is "apiVersion" or "kind")
                continue;
            if (field.Value.ValueKind == JsonValueKind.Null)
                continue;
            if (!actual.TryGetProperty(field.Name, out var value))
            {
                // The API server omits empty fields, but keeps the empty values of labels and annotations.
                if (!isMap && (IsEmpty(field.Value) || (OmittedIfZero.Contains(field.Name) && field.Value.GetRawText() is "false" or "0")))
                    continue;
                return false;
            }

            var matches = field.Value.ValueKind == JsonValueKind.Array && KeyedLists.Contains(field.Name)
                ? ContainsKeyedItems(value, field.Value)
                : Contains(
                    value, field.Value, isQuantity || field.Name is "requests" or "limits" or "sizeLimit" or "divisor",
                    isMap: field.Name is "labels" or "annotations");
            if (!matches)
                return false;
        }

        return true;
    }

    /// <summary>Whether all expected items are present, in any order. Additional items are allowed.</summary>
    private static bool ContainsKeyedItems(JsonElement actual, JsonElement expected) =>
        actual.ValueKind == JsonValueKind.Array
        && expected.EnumerateArray().All(item => actual.EnumerateArray().Any(other => Contains(other, item, isQuantity: false)));

    private static bool ContainsItems(JsonElement actual, JsonElement expected, bool isQuantity)
    {
        if (actual.GetArrayLength() != expected.GetArrayLength())
            return false;
        for (var index = 0; index < expected.GetArrayLength(); index++)
        {
            if (!Contains(actual[index], expected[index], isQuantity))
                return false;
        }

        return true;
    }

    private static bool IsEmpty(JsonElement value) =>
        (value.ValueKind == JsonValueKind.String && value.ValueEquals(""))
        || (value.ValueKind == JsonValueKind.Object && !value.EnumerateObject().Any())
        || (value.ValueKind == JsonValueKind.Array && value.GetArrayLength() == 0);

    private static decimal ParseQuantity(JsonElement text) => new ResourceQuantity(text.GetString()).ToDecimal();
}
