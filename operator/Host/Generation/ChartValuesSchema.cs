// SPDX-License-Identifier: Apache-2.0

using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Raft.Operator.Api;
using Raft.Operator.Extensions.CustomResources;

namespace Raft.Operator.Host.Generation;

/// <summary>
/// Derives the raft-cluster chart's values schema from the spec schema. Unknown values are not allowed, so Helm rejects misspelled fields
/// that the API server would silently ignore.
/// </summary>
internal static class ChartValuesSchema
{
    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Schema for the monitoring values, which the chart renders as separate resources.</summary>
    private const string Monitoring =
        """
        {
          "type": "object",
          "properties": {
            "podMonitor": { "enum": [true, false, "auto"] },
            "prometheusRule": { "enum": [true, false, "auto"] },
            "dashboard": { "type": "boolean" },
            "labels": { "type": "object", "additionalProperties": { "type": "string" } },
            "interval": { "type": "string", "pattern": "^([0-9]+(ms|s|m|h))+$" },
            "jobName": { "type": "string", "minLength": 1 },
            "runbookUrl": { "type": "string", "pattern": "^(https?://.+)?$" }
          },
          "additionalProperties": false
        }
        """;

    private const string Issuer =
        """
        {
          "type": "object",
          "properties": { "name": { "type": "string" }, "kind": { "type": "string" }, "group": { "type": "string" } }
        }
        """;

    private const string CertManager =
        $$"""
        {
          "type": "object",
          "properties": {
            "enabled": { "type": "boolean" },
            "issuerRef": {{Issuer}},
            "peerIssuerRef": {{Issuer}},
            "privateKey": {
              "type": "object",
              "properties": { "algorithm": { "type": "string" }, "size": { "type": "integer", "minimum": 0 } }
            },
            "duration": { "type": "string", "pattern": "^([0-9]+[hms])*$" }
          }
        }
        """;

    public static string Create()
    {
        var schema = SpecOf(typeof(RaftCluster));
        var backups = SpecOf(typeof(RaftBackupSchedule));
        foreach (var field in (string[])["audit", "tracing"])
            schema["properties"]![field]!.AsObject().Remove("required"); // the default, {}, omits the field
        backups["properties"]!.AsObject().Remove("clusterRef");
        backups["properties"]!["enabled"] = new JsonObject { ["type"] = "boolean" };
        backups["properties"]!["store"] = SpecOf(typeof(RaftBackupStore));
        schema["properties"]!["backups"] = backups;
        schema["properties"]!["nameOverride"] = new JsonObject { ["type"] = "string", ["maxLength"] = 40 };
        schema["properties"]!["monitoring"] = JsonNode.Parse(Monitoring);
        schema["properties"]!["certManager"] = Close(JsonNode.Parse(CertManager)!);
        schema["properties"]!["global"] = new JsonObject { ["type"] = "object" };
        schema["properties"]!["version"]!.AsObject().Remove("pattern");
        schema["properties"]!["restartAt"]!.AsObject().Remove("pattern");
        schema["$schema"] = "http://json-schema.org/draft-07/schema#";
        return schema.ToJsonString(Indented) + "\n";
    }

    private static JsonObject SpecOf(Type resource)
    {
        var schema = Close(StructuralSchema.OfEntity(resource)["properties"]!["spec"]!).AsObject();
        // The chart provides a default for every required field.
        schema.Remove("required");
        return schema;
    }

    /// <summary>Returns a copy of a schema that disallows additional properties.</summary>
    private static JsonNode Close(JsonNode node)
    {
        if (node is JsonArray array)
            return new JsonArray([.. array.Select(item => item is null ? null : Close(item))]);
        if (node is not JsonObject fields)
            return node.DeepClone();
        if (fields["x-kubernetes-int-or-string"] is not null)
            return new JsonObject { ["type"] = new JsonArray("integer", "string") };
        if (fields["x-kubernetes-preserve-unknown-fields"] is not null && fields["type"] is null)
            return new JsonObject { ["type"] = new JsonArray("boolean", "number", "string") };
        var closed = new JsonObject();
        foreach (var (name, value) in fields)
        {
            // Drop the Kubernetes extensions, which JSON Schema does not support, and the formats, which it supports only in part.
            if (!name.StartsWith("x-kubernetes-", StringComparison.Ordinal) && name != "format" && value is not null)
                closed[name] = Close(value);
        }

        if (closed["type"] is JsonValue && closed["properties"] is JsonObject)
            closed["additionalProperties"] = false;
        return closed;
    }
}
