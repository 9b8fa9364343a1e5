// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using System.Text.Json.Nodes;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Extensions.CustomResources;

/// <summary>Translates the attributes on a class or property into schema constraints.</summary>
internal static class SchemaConstraints
{
    public static void AddTo(JsonObject schema, MemberInfo member)
    {
        foreach (var attribute in member.GetCustomAttributes())
            Add(schema, attribute);
    }

    private static void Add(JsonObject schema, Attribute attribute)
    {
        switch (attribute)
        {
            case DescriptionAttribute description: schema["description"] = description.Description; break;
            case ExternalDocsAttribute docs: schema["externalDocs"] = Docs(docs); break;
            case ExampleAttribute example: schema["example"] = Json.Value(example.Value, example.Json); break;
            case FormatAttribute format: schema["format"] = format.Format; break;
            case DefaultValueAttribute value: schema["default"] = Json.Value(value.Value, value.Json); break;
            case EnumValuesAttribute values: schema["enum"] = new JsonArray([.. values.Values.Select(value => Json.Value(value))]); break;
            case PatternAttribute pattern: schema["pattern"] = pattern.RegexPattern; break;
            case LengthAttribute length: Bounds(schema, "minLength", length.MinLength, "maxLength", length.MaxLength); break;
            case ItemsAttribute items: Bounds(schema, "minItems", items.MinItems, "maxItems", items.MaxItems); break;
            case RangeMinimumAttribute minimum:
                Range(schema, "minimum", minimum.Minimum, "exclusiveMinimum", minimum.ExclusiveMinimum);
                break;
            case RangeMaximumAttribute maximum:
                Range(schema, "maximum", maximum.Maximum, "exclusiveMaximum", maximum.ExclusiveMaximum);
                break;
            case PreserveUnknownFieldsAttribute when schema["additionalProperties"] is JsonObject { Count: 0 }:
                schema.Remove("additionalProperties");
                schema["x-kubernetes-preserve-unknown-fields"] = true;
                break;
            case PreserveUnknownFieldsAttribute when schema["additionalProperties"] is not null:
                schema["additionalProperties"] = new JsonObject { ["x-kubernetes-preserve-unknown-fields"] = true }; // values of any type
                break;
            case PreserveUnknownFieldsAttribute: schema["x-kubernetes-preserve-unknown-fields"] = true; break;
            case EmbeddedResourceAttribute: schema["x-kubernetes-embedded-resource"] = true; break;
            case XListTypeAttribute list: schema["x-kubernetes-list-type"] = Lower(list.ListType); break;
            case XListMapKeysAttribute keys: schema["x-kubernetes-list-map-keys"] = Json.Strings(keys.Keys); break;
            case XMapTypeAttribute map: schema["x-kubernetes-map-type"] = Lower(map.MapType); break;
            case ValidationRuleAttribute rule: AddRule(schema, rule); break;
            default: break;
        }
    }

    private static JsonObject Docs(ExternalDocsAttribute docs)
    {
        var value = new JsonObject { ["url"] = docs.Url };
        if (docs.Description is not null)
            value["description"] = docs.Description;
        return value;
    }

    private static void Bounds(JsonObject schema, string minimumName, long? minimum, string maximumName, long? maximum)
    {
        if (minimum is not null)
            schema[minimumName] = minimum;
        if (maximum is not null)
            schema[maximumName] = maximum;
    }

    private static void Range(JsonObject schema, string boundName, double bound, string exclusiveName, bool exclusive)
    {
        schema[boundName] = Json.Value(bound);
        if (exclusive)
            schema[exclusiveName] = true;
    }

    /// <summary>Appends a validation rule. Rules declared on a property come after the rules declared on its type.</summary>
    private static void AddRule(JsonObject schema, ValidationRuleAttribute attribute)
    {
        var rule = new JsonObject { ["rule"] = attribute.Rule };
        if (attribute.Message is { } message)
            rule["message"] = message;
        if (attribute.MessageExpression is { } expression)
            rule["messageExpression"] = expression;
        if (attribute.Reason is { } reason)
            rule["reason"] = reason;
        if (attribute.FieldPath is { } path)
            rule["fieldPath"] = path;
        if (schema["x-kubernetes-validations"] is not JsonArray rules)
            schema["x-kubernetes-validations"] = rules = [];
        rules.Add((JsonNode)rule);
    }

    private static string Lower(Enum value) => value.ToString().ToLowerInvariant();
}
