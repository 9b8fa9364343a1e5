// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using k8s.Models;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Extensions.CustomResources;

/// <summary>Returns the serialized properties of a type in declaration order.</summary>
internal static class SchemaProperties
{
    public static IEnumerable<(string Name, PropertyInfo Property)> Of(Type type) =>
        from property in type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
        where property is { CanRead: true, CanWrite: true } && property.GetIndexParameters().Length == 0
        where property.GetCustomAttribute<IgnoreAttribute>() is null
        where property.GetCustomAttribute<JsonIgnoreAttribute>() is not { Condition: JsonIgnoreCondition.Always }
        orderby Depth(property.DeclaringType!), property.MetadataToken
        select (NameOf(property), property);

    public static string NameOf(PropertyInfo property) =>
        property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? JsonNamingPolicy.CamelCase.ConvertName(property.Name);

    /// <summary>Whether the type is a custom class, as opposed to a Kubernetes model or a .NET type.</summary>
    public static bool IsOwnObject(Type type) =>
        type is { IsClass: true, IsArray: false, IsGenericType: false } && type != typeof(string) && type != typeof(object)
        && type.Namespace != typeof(V1ObjectMeta).Namespace && !type.Namespace!.StartsWith("System", StringComparison.Ordinal);

    /// <summary>Returns the inheritance depth, which is used to sort base class properties first.</summary>
    private static int Depth(Type type) => type.BaseType is { } parent ? 1 + Depth(parent) : 0;
}
