// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using k8s;

namespace Raft.Operator.Host.Tests.Charts;

/// <summary>The chart's schema is generated from the CRD, so Helm would accept a field that the template then drops.</summary>
public sealed class ChartFieldTests
{
    private static readonly string[] OtherValues = ["nameOverride", "certManager", "backups", "monitoring", "global"];

    [Fact]
    public async Task The_chart_passes_on_every_field_of_the_cluster()
    {
        var chart = Repository.Find("charts/raft-cluster");
        var values = Sample(JsonNode.Parse(await File.ReadAllTextAsync($"{chart}/values.schema.json"))!).AsObject();
        Array.ForEach(OtherValues, name => values.Remove(name));

        var manifest = await Helm.RunAsync(
        [
            "template", "charted", chart, "--skip-schema-validation", "--show-only", "templates/raft-cluster.yaml",
            .. values.SelectMany(value => new[] { "--set-json", $"{value.Key}={value.Value!.ToJsonString()}" }),
        ]);

        var spec = JsonNode.Parse(KubernetesJson.Serialize(KubernetesYaml.Deserialize<object>(manifest)))!["spec"]!;
        Assert.Contains("spec.audit.level=administration", Leaves(values, "spec"));
        Assert.Empty(Leaves(values, "spec").Except(Leaves(spec, "spec")));
    }

    private static JsonNode Sample(JsonNode schema) => schema["enum"]?[0]?.DeepClone() ?? (schema["type"] as JsonValue)?.ToString() switch
    {
        "object" => new JsonObject(schema["properties"]?.AsObject().Select(
            field => KeyValuePair.Create(field.Key, (JsonNode?)Sample(field.Value!))) ?? [new("name", "text")]),
        "array" => new JsonArray(Sample(schema["items"]!)),
        "integer" or "number" => 7,
        "boolean" => true,
        _ => (JsonNode)"text",
    };

    private static IEnumerable<string> Leaves(JsonNode? node, string path) => node switch
    {
        JsonObject fields => fields.SelectMany(field => Leaves(field.Value, $"{path}.{field.Key}")),
        JsonArray items => items.SelectMany(item => Leaves(item, $"{path}[]")),
        _ => [$"{path}={node}"],
    };
}
