// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Raft.Operator.Api;
using Raft.Operator.Extensions.CustomResources;

namespace Raft.Operator.Tests;

/// <summary>Generates resources from their schemas, with extreme values.</summary>
/// <param name="isBounded">False for the schemas of release 0.3.0, which lack the bounds of int32 and the pattern for times.</param>
internal sealed class SchemaSamples(Random random, bool isBounded)
{
    public static readonly Type[] Kinds =
        [.. typeof(RaftCluster).Assembly.GetTypes().Where(type => !type.IsAbstract && type.IsAssignableTo(typeof(IRaftResource)))];

    private static readonly string[] Times =
    [
        "2026-12-30T10:00:00Z", "2026-12-30T10:00:00,123456789+01:00", "0000-01-01T00:00:00Z", "0001-01-01T00:00:00+14:00",
        "9999-12-31T23:59:59.999999999999-23:59", "2026-12-30t10:00:00z", "2026-12-30T10:00:00+99:99",
    ];

    private static readonly string[] Texts =
    [
        "a", "db", "", " ", "\u0000\"\\ \U0001F600", "999999Ti", "0.1M", "99999h", "9999d", "Etc/UTC", "https://a", "1e999", "* * * * *",
        new('f', 64), "a:1",
    ];

    public string Create(Type kind, string name)
    {
        var resource = new JsonObject
        {
            ["apiVersion"] = $"{RaftCluster.Group}/{RaftCluster.Version}",
            ["kind"] = kind.Name,
            ["metadata"] = new JsonObject { ["name"] = name },
            ["spec"] = Create(StructuralSchema.OfEntity(kind)["properties"]!["spec"]!),
        };
        return resource.ToJsonString().Replace("\"DEEP\"", new string('[', 3000) + new string(']', 3000), StringComparison.Ordinal);
    }

    [ModuleInitializer]
    internal static void Initialize() => ResourceJson.AllowDeepNesting();

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    private JsonNode Create(JsonNode schema) => (string?)schema["type"] switch
    {
        _ when schema["enum"] is JsonArray values => Pick([.. values])!.DeepClone(),
        "boolean" => random.Next(2) == 0,
        "integer" => CreateInteger(schema),
        "string" when (string?)schema["format"] == "date-time" => isBounded ? Pick(Times) : Pick([.. Times, "2026-12-30T10:00:00x1Z"]),
        "string" => Pick([.. Texts.Where(text => Fits(text, schema))]),
        "array" => new JsonArray([.. Enumerable.Range(0, random.Next(1, 3)).Select(_ => Create(schema["items"]!))]),
        "object" when schema["properties"] is JsonObject fields => new JsonObject(
            from field in fields
            where schema["required"]?.AsArray().Any(name => (string?)name == field.Key) == true || random.Next(3) == 0
            select KeyValuePair.Create(field.Key, (JsonNode?)Create(field.Value!))),
        "object" => new JsonObject { [Pick("cpu", "bytes", "containers")] = Create(schema["additionalProperties"] ?? new JsonObject()) },
        _ => Pick<JsonNode>("DEEP", 1e300, "1e999999", true, new JsonObject { ["a"] = 1 }),
    };

    private long CreateInteger(JsonNode schema)
    {
        long? Bound(string name) => schema[name] is { } bound ? long.Parse(bound.ToJsonString(), null) : null;
        var maximum = Bound("maximum") ?? long.MaxValue;
        return Pick(Bound("minimum") ?? long.MinValue, maximum, isBounded || maximum != int.MaxValue ? maximum : 9_999_999_999);
    }

    private static bool Fits(string text, JsonNode schema) =>
        Regex.IsMatch(text, (string?)schema["pattern"] ?? "") && !(text.Length < (long?)schema["minLength"])
        && !(text.Length > (long?)schema["maxLength"]);
}
