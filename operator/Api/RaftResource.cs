// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using KubeOps.Abstractions.Entities;

namespace Raft.Operator.Api;

/// <summary>A custom resource of this operator.</summary>
public interface IRaftResource : IKubernetesObject<V1ObjectMeta>
{
    /// <summary>
    /// Names the stored value that cannot be read, with the remedy, or is null. The resource then lacks that value, so it must not be acted
    /// on. It still exists, so nothing that belongs to it may be removed.
    /// </summary>
    string? Unreadable { get; }
}

/// <summary>The base of all kinds. Each of them must name <see cref="ResourceConverter{T, TSpec, TStatus}"/> in an attribute.</summary>
public abstract class RaftResource<TSpec, TStatus> : CustomKubernetesEntity<TSpec, TStatus>, IRaftResource
    where TSpec : class, new()
    where TStatus : class, new()
{
    [JsonIgnore]
    public string? Unreadable { get; internal set; }

    /// <summary>An unreadable resource as it is stored, so that a copy of it is just as unreadable.</summary>
    internal JsonElement? Stored { get; set; }
}

/// <summary>Settings of the serializer that KubeOps, the caches and the plugin share.</summary>
public static class ResourceJson
{
    /// <summary>
    /// Accepts all nesting that the API server accepts, which is 10,000 levels. A field without a schema can have that many, and the
    /// default limit of 64 would fail the whole list. Call this before the serializer's first use.
    /// </summary>
    public static void AllowDeepNesting() => KubernetesJson.AddJsonOptions(options => options.MaxDepth = 20_000);
}
