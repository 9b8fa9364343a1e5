// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using System.Text.Json.Nodes;
using k8s.Models;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Extensions.CustomResources;

/// <summary>Creates the structural OpenAPI v3 schema of a type, including its CEL validation rules.</summary>
internal static class StructuralSchema
{
    private static readonly Dictionary<Type, (string Type, string? Format)> Scalars = new()
    {
        [typeof(string)] = ("string", null),
        [typeof(bool)] = ("boolean", null),
        [typeof(int)] = ("integer", "int32"),
        [typeof(long)] = ("integer", "int64"),
        [typeof(float)] = ("number", "float"),
        [typeof(double)] = ("number", "double"),
        [typeof(DateTime)] = ("string", "date-time"),
        [typeof(DateTimeOffset)] = ("string", "date-time"),
        [typeof(byte[])] = ("string", "byte"),
    };

    public static JsonObject OfEntity(Type entity)
    {
        var properties = new JsonObject
        {
            ["apiVersion"] = new JsonObject { ["type"] = "string", ["description"] = "Version of the schema of this resource." },
            ["kind"] = new JsonObject { ["type"] = "string", ["description"] = "Type of this resource." },
            ["metadata"] = new JsonObject { ["type"] = "object" },
        };
        foreach (var (name, property) in SchemaProperties.Of(entity))
            if (!properties.ContainsKey(name))
                properties[name] = OfProperty(property);
        // Tools that follow kstatus take a resource without a status for ready.
        if (properties["status"] is JsonObject status && status["properties"]?["observedGeneration"] is not null)
            status["default"] = new JsonObject { ["observedGeneration"] = -1 };

        var schema = new JsonObject { ["type"] = "object", ["properties"] = properties };
        // A spec with a required field or a validation rule is itself required, because an empty default could be invalid.
        if (properties["spec"] is JsonObject spec && (spec["required"] ?? spec["x-kubernetes-validations"]) is not null)
        {
            spec.Remove("default");
            schema["required"] = Json.Strings(["spec"]);
        }

        SchemaConstraints.AddTo(schema, entity);
        RuleCheck.Verify(schema, entity.Name);
        return schema;
    }

    public static JsonObject OfProperty(PropertyInfo property)
    {
        var schema = OfType(property.PropertyType);
        if (HasObjectDefault(property, schema))
            schema["default"] = CompleteDefault(schema);
        SchemaConstraints.AddTo(schema, property);
        return schema;
    }

    private static JsonObject OfType(Type declared)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        if (Scalars.TryGetValue(type, out var scalar))
        {
            var schema = new JsonObject { ["type"] = scalar.Type };
            if (scalar.Format is { } format)
                schema["format"] = format;

            // The API server does not enforce the format int32.
            if (type == typeof(int))
                (schema["minimum"], schema["maximum"]) = (int.MinValue, int.MaxValue);
            return schema;
        }

        if (type == typeof(IntOrString) || type == typeof(ResourceQuantity))
            return new JsonObject { ["x-kubernetes-int-or-string"] = true };
        if (type == typeof(System.Text.Json.JsonElement))
            return [];
        if (type.IsEnum)
            return new JsonObject { ["type"] = "string", ["enum"] = Json.Strings(Enum.GetNames(type)) };
        if (Argument(type, typeof(IDictionary<,>)) is [_, var value])
            return new JsonObject { ["type"] = "object", ["additionalProperties"] = OfType(value) };
        if (Argument(type, typeof(IEnumerable<>)) is [var item])
            return new JsonObject { ["type"] = "array", ["items"] = OfType(item) };
        return OfObject(type);
    }

    private static JsonObject OfObject(Type type)
    {
        var properties = new JsonObject();
        var required = new List<string>();
        foreach (var (name, property) in SchemaProperties.Of(type))
        {
            properties[name] = OfProperty(property);
            if (property.GetCustomAttribute<RequiredAttribute>() is not null)
                required.Add(name);
        }

        var schema = new JsonObject { ["type"] = "object" };
        if (properties.Count > 0)
            schema["properties"] = properties;
        if (required.Count > 0)
            schema["required"] = Json.Strings(required);
        SchemaConstraints.AddTo(schema, type);
        return schema;
    }

    /// <summary>
    /// Whether an object-valued property needs a default, so that the API server creates the object if the user omits it. Without the
    /// object, nested defaults would not be stored, and transition rules would have no old values to compare with.
    /// </summary>
    private static bool HasObjectDefault(PropertyInfo property, JsonObject schema) =>
        (string?)schema["type"] == "object" && schema["properties"] is not null && schema["required"] is null && property.Name != "Status"
        && SchemaProperties.IsOwnObject(property.PropertyType)
        && new NullabilityInfoContext().Create(property).ReadState == NullabilityState.NotNull;

    /// <summary>
    /// Builds a default object that includes the default of each field. The API server validates a default before it applies nested
    /// defaults, so it would reject <c>default: {}</c> if a rule reads a field.
    /// </summary>
    private static JsonObject CompleteDefault(JsonObject schema) => new(
        from property in schema["properties"]!.AsObject()
        where property.Value!["default"] is not null
        select KeyValuePair.Create(property.Key, (JsonNode?)property.Value!["default"]!.DeepClone()));

    /// <summary>Returns the type arguments of a generic interface, or null if the type does not implement it.</summary>
    private static Type[]? Argument(Type type, Type generic) => type.GetInterfaces().Prepend(type)
        .FirstOrDefault(candidate => candidate.IsGenericType && candidate.GetGenericTypeDefinition() == generic)
        ?.GetGenericArguments();
}
