// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using k8s;
using k8s.Models;

namespace KubeOps.KubernetesClient;

/// <summary>Builds the URL paths of a resource type.</summary>
internal sealed record ResourcePath(string Group, string Version, string Kind, string Plural)
{
    /// <summary>The value of the <c>apiVersion</c> field.</summary>
    public string ApiVersion => Group.Length == 0 ? Version : $"{Group}/{Version}";

    /// <summary>Reads the <see cref="KubernetesEntityAttribute"/> of a type.</summary>
    public static ResourcePath Of<TEntity>()
        where TEntity : IKubernetesObject<V1ObjectMeta> => Cached<TEntity>.Path;

    /// <summary>Returns the collection path for one namespace, or for all namespaces if the namespace is null.</summary>
    public string Collection(string? @namespace) =>
        (Group.Length == 0 ? $"api/{Version}" : $"apis/{Group}/{Version}")
        + (string.IsNullOrEmpty(@namespace) ? string.Empty : $"/namespaces/{Uri.EscapeDataString(@namespace)}")
        + $"/{Plural}";

    /// <summary>Returns the path of one object. The namespace of cluster-scoped objects is null.</summary>
    public string Item(string name, string? @namespace) => $"{Collection(@namespace)}/{Uri.EscapeDataString(name)}";

    private static class Cached<TEntity>
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        public static readonly ResourcePath Path = From(
            typeof(TEntity).GetCustomAttribute<KubernetesEntityAttribute>()
            ?? throw new InvalidOperationException($"{typeof(TEntity)} has no [KubernetesEntity] attribute"));

        private static ResourcePath From(KubernetesEntityAttribute entity) =>
            new(entity.Group ?? string.Empty, entity.ApiVersion, entity.Kind, entity.PluralName);
    }
}
