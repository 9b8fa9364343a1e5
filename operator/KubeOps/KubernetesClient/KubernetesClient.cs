// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace KubeOps.KubernetesClient;

public sealed class KubernetesClient : IKubernetesClient
{
    private const int PageSize = 500;
    private const string Json = "application/json";
    private const string FieldManager = "kubeops";

    private readonly ApiConnection _connection;

    /// <summary>Creates a client that wraps <paramref name="client"/> and takes ownership of it.</summary>
    public KubernetesClient(KubernetesClientConfiguration clientConfig, IKubernetes client)
    {
        _ = clientConfig;
        ApiClient = client;
        _connection = new ApiConnection(client);
    }

    public IKubernetes ApiClient { get; }

    public Task<TEntity?> GetAsync<TEntity>(string name, string? @namespace = null, CancellationToken cancellationToken = default)
        where TEntity : IKubernetesObject<V1ObjectMeta> =>
        _connection.FindAsync<TEntity>(ResourcePath.Of<TEntity>().Item(name, @namespace), cancellationToken);

    public async Task<IList<TEntity>> ListAsync<TEntity>(
        string? @namespace = null, string? labelSelector = null, string? fieldSelector = null, CancellationToken cancellationToken = default)
        where TEntity : IKubernetesObject<V1ObjectMeta> =>
        (await ListWithVersionAsync<TEntity>(@namespace, labelSelector, fieldSelector, cancellationToken).ConfigureAwait(false)).Items;

    /// <summary>Also returns the resource version from which a watch continues.</summary>
    internal async Task<(List<TEntity> Items, string? Version)> ListWithVersionAsync<TEntity>(
        string? @namespace, string? labelSelector, string? fieldSelector, CancellationToken cancellationToken)
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        List<TEntity> items = [];
        string? next = null, version;
        do
        {
            var query = Query(
                ("limit", $"{PageSize}"), ("continue", next), ("labelSelector", labelSelector), ("fieldSelector", fieldSelector));
            var page = await _connection.SendAsync<ObjectList<TEntity>>(
                HttpMethod.Get, ResourcePath.Of<TEntity>().Collection(@namespace) + query, null, Json, cancellationToken)
                .ConfigureAwait(false);
            items.AddRange(page.Items ?? []);
            (next, version) = (page.Metadata?.ContinueProperty, page.Metadata?.ResourceVersion);
        }
        while (!string.IsNullOrEmpty(next));
        return (items.ConvertAll(WithType), version);
    }

    public Task<TEntity> CreateAsync<TEntity>(TEntity entity, CancellationToken cancellationToken = default)
        where TEntity : IKubernetesObject<V1ObjectMeta> =>
        _connection.SendAsync<TEntity>(
            HttpMethod.Post,
            ResourcePath.Of<TEntity>().Collection(entity.Metadata.NamespaceProperty) + Query(("fieldManager", FieldManager)),
            Body(entity), Json, cancellationToken);

    public Task<TEntity> UpdateAsync<TEntity>(TEntity entity, CancellationToken cancellationToken = default)
        where TEntity : IKubernetesObject<V1ObjectMeta> =>
        _connection.SendAsync<TEntity>(
            HttpMethod.Put, PathOf(entity) + Query(("fieldManager", FieldManager)), Body(entity), Json, cancellationToken);

    /// <summary>Writes the status with server-side apply, which preserves fields that are unknown to the .NET type.</summary>
    public Task<TEntity> UpdateStatusAsync<TEntity>(TEntity entity, CancellationToken cancellationToken = default)
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        using var whole = JsonDocument.Parse(KubernetesJson.Serialize((object)entity));
        var path = ResourcePath.Of<TEntity>();
        var body = JsonSerializer.Serialize(new Dictionary<string, object?>
        {
            ["apiVersion"] = path.ApiVersion,
            ["kind"] = path.Kind,
            ["metadata"] = new Dictionary<string, string?>
            {
                ["name"] = entity.Metadata.Name,
                ["namespace"] = entity.Metadata.NamespaceProperty,
            },
            ["status"] = whole.RootElement.TryGetProperty("status", out var status) ? status : null,
        });
        return _connection.SendAsync<TEntity>(
            HttpMethod.Patch, $"{PathOf(entity)}/status" + Query(("fieldManager", FieldManager), ("force", "true")),
            body, "application/apply-patch+yaml", cancellationToken);
    }

    public async Task<TEntity> SaveAsync<TEntity>(TEntity entity, CancellationToken cancellationToken = default)
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        var existing = await GetAsync<TEntity>(entity.Metadata.Name, entity.Metadata.NamespaceProperty, cancellationToken)
            .ConfigureAwait(false);
        if (existing is null)
            return await CreateAsync(entity, cancellationToken).ConfigureAwait(false);
        entity.Metadata.ResourceVersion ??= existing.Metadata.ResourceVersion;
        return await UpdateAsync(entity, cancellationToken).ConfigureAwait(false);
    }

    public Task<TEntity> PatchAsync<TEntity>(
        V1Patch patch,
        string name,
        string? @namespace = null,
        string? fieldManager = null,
        bool? force = null,
        string? dryRun = null,
        CancellationToken cancellationToken = default)
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        var query = Query(
            ("fieldManager", fieldManager ?? FieldManager),
            ("force", force switch { true => "true", false => "false", null => null }),
            ("dryRun", dryRun));
        return _connection.SendAsync<TEntity>(
            HttpMethod.Patch, ResourcePath.Of<TEntity>().Item(name, @namespace) + query,
            patch.Content as string ?? KubernetesJson.Serialize(patch.Content), ContentTypeOf(patch.Type), cancellationToken);
    }

    public async Task DeleteAsync<TEntity>(string name, string? @namespace = null, CancellationToken cancellationToken = default)
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            using var _ = await _connection.OpenAsync(
                HttpMethod.Delete, ResourcePath.Of<TEntity>().Item(name, @namespace), null, Json, cancellationToken).ConfigureAwait(false);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.NotFound)
        {
        }
    }

    public void Dispose() => ApiClient.Dispose();

    public async IAsyncEnumerable<(WatchEventType Type, TEntity Entity)> WatchAsync<TEntity>(
        string? @namespace = null,
        string? resourceVersion = null,
        string? labelSelector = null,
        string? fieldSelector = null,
        bool? allowWatchBookmarks = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        var query = Query(
            ("watch", "true"), ("resourceVersion", resourceVersion), ("labelSelector", labelSelector), ("fieldSelector", fieldSelector),
            ("allowWatchBookmarks", allowWatchBookmarks == true ? "true" : null), ("timeoutSeconds", "290"));
        using var response = await _connection.OpenAsync(
            HttpMethod.Get, ResourcePath.Of<TEntity>().Collection(@namespace) + query, null, Json, cancellationToken).ConfigureAwait(false);
        await foreach (var change in WatchStream.ReadAsync<TEntity>(response, cancellationToken).ConfigureAwait(false))
            yield return change;
    }

    /// <summary>Sets <c>apiVersion</c> and <c>kind</c>, which list items lack.</summary>
    private static TEntity WithType<TEntity>(TEntity entity)
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        var path = ResourcePath.Of<TEntity>();
        entity.ApiVersion ??= path.ApiVersion;
        entity.Kind ??= path.Kind;
        return entity;
    }

    private static string PathOf<TEntity>(TEntity entity)
        where TEntity : IKubernetesObject<V1ObjectMeta> =>
        ResourcePath.Of<TEntity>().Item(entity.Metadata.Name, entity.Metadata.NamespaceProperty);

    private static string Body<TEntity>(TEntity entity)
        where TEntity : IKubernetesObject<V1ObjectMeta> => KubernetesJson.Serialize((object)WithType(entity));

    private static string ContentTypeOf(V1Patch.PatchType type) => type switch
    {
        V1Patch.PatchType.JsonPatch => "application/json-patch+json",
        V1Patch.PatchType.MergePatch => "application/merge-patch+json",
        V1Patch.PatchType.StrategicMergePatch => "application/strategic-merge-patch+json",
        V1Patch.PatchType.ApplyPatch => "application/apply-patch+yaml",
        _ => throw new ArgumentOutOfRangeException(nameof(type), type, "unsupported patch type"),
    };

    private static string Query(params ReadOnlySpan<(string Name, string? Value)> parameters)
    {
        var text = string.Empty;
        foreach (var (name, value) in parameters)
        {
            if (!string.IsNullOrEmpty(value))
                text += $"{(text.Length == 0 ? '?' : '&')}{name}={Uri.EscapeDataString(value)}";
        }

        return text;
    }
}
