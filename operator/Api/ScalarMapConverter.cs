// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.Json.Serialization;

namespace Raft.Operator.Api;

/// <summary>
/// Reads a map whose values people write with or without quotes, such as <c>cpu: 0.5</c>. A schema cannot allow only numbers and strings,
/// so every value becomes text for the planner to validate. An exception here would stop the watch of all resources.
/// </summary>
public sealed class ScalarMapConverter : JsonConverter<IDictionary<string, string>>
{
    public override IDictionary<string, string> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        JsonElement.ParseValue(ref reader).EnumerateObject().Where(field => field.Value.ValueKind != JsonValueKind.Null).ToDictionary(
            field => field.Name,
            field => field.Value.ValueKind == JsonValueKind.String ? field.Value.GetString()! : field.Value.GetRawText());

    public override void Write(Utf8JsonWriter writer, IDictionary<string, string> value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, value, options);
}
