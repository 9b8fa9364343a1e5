// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.Json.Serialization;
using k8s.Models;

namespace Raft.Operator.Api;

/// <summary>
/// Reads a resource even if some of its values do not fit their types, and marks it as unreadable. An exception would fail the list or the
/// watch of all resources, and KubeOps offers no other place to catch it.
/// </summary>
public sealed class ResourceConverter<T, TSpec, TStatus> : JsonConverter<T>
    where T : RaftResource<TSpec, TStatus>, new()
    where TSpec : class, new()
    where TStatus : class, new()
{
    private const int QuoteLengthMax = 50;

    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var start = reader;
        try
        {
            return JsonSerializer.Deserialize<Parts>(ref reader, options)!.ToResource();
        }
        catch (Exception error) when (IsBadValue(error))
        {
            reader = start;
        }

        var (stored, problems) = (JsonElement.ParseValue(ref reader), new List<string>());
        var readable = KeepReadable(stored, "", json => json, problems, options);
        var resource = JsonSerializer.Deserialize<Parts>(readable ?? "{}", options)!.ToResource();
        (resource.Unreadable, resource.Stored) = ($"{string.Join("; ", problems)}; correct or remove it", stored);
        return resource;
    }

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
    {
        if (value.Stored is { } stored)
            stored.WriteTo(writer);
        else
            JsonSerializer.Serialize(writer, Parts.Of(value), options);
    }

    /// <summary>Returns the JSON of a value without its unreadable parts, or null if nothing remains.</summary>
    /// <param name="embed">Returns a resource that contains only the given JSON, in the place of the value.</param>
    private static string? KeepReadable(
        JsonElement value, string path, Func<string, string> embed, List<string> problems, JsonSerializerOptions options)
    {
        var text = value.GetRawText();
        if (CanRead(text))
            return text;
        if (value.ValueKind == JsonValueKind.Object && CanRead("{}"))
        {
            var fields =
                from field in value.EnumerateObject()
                let key = JsonSerializer.Serialize(field.Name)
                let kept = KeepReadable(field.Value, $"{path}.{field.Name}", json => embed($"{{{key}:{json}}}"), problems, options)
                where kept is not null
                select $"{key}:{kept}";
            return $"{{{string.Join(',', fields)}}}";
        }

        // A list can have thousands of bad items, so only the first is examined.
        var (index, item) = value.ValueKind == JsonValueKind.Array && CanRead("[]")
            ? value.EnumerateArray().Index().FirstOrDefault(one => !CanRead($"[{one.Item.GetRawText()}]"))
            : default;
        if (item.ValueKind != JsonValueKind.Undefined)
            KeepReadable(item, $"{path}[{index}]", json => embed($"[{json}]"), problems, options);
        else
            problems.Add($"{path.TrimStart('.')} is out of range or has the wrong format: {text[..Math.Min(text.Length, QuoteLengthMax)]}");
        return null;

        bool CanRead(string json)
        {
            try
            {
                return JsonSerializer.Deserialize<Parts>(embed(json), options) is not null;
            }
            catch (Exception error) when (IsBadValue(error))
            {
                return false;
            }
        }
    }

    /// <summary>The converters of KubernetesClient also throw exceptions other than <see cref="JsonException"/>.</summary>
    private static bool IsBadValue(Exception error) =>
        error is JsonException or FormatException or ArithmeticException or ArgumentException or InvalidOperationException;

    private sealed record Parts(string? ApiVersion, string? Kind, V1ObjectMeta? Metadata, TSpec? Spec, TStatus? Status)
    {
        public static Parts Of(T resource) => new(resource.ApiVersion, resource.Kind, resource.Metadata, resource.Spec, resource.Status);

        public T ToResource()
        {
            var resource = new T { Metadata = Metadata ?? new(), Spec = Spec ?? new(), Status = Status ?? new() };
            (resource.ApiVersion, resource.Kind) = (ApiVersion ?? resource.ApiVersion, Kind ?? resource.Kind);
            return resource;
        }
    }
}
