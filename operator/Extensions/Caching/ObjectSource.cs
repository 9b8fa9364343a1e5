// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Raft.Operator.Extensions.Caching;

/// <summary>Selects the objects that an informer caches.</summary>
/// <param name="Namespace">The namespace to watch, or null for all namespaces.</param>
/// <param name="Label">A label that the objects must have, or null for no filter.</param>
/// <param name="MetadataOnly">Whether the API server omits everything except the metadata.</param>
/// <param name="FallbackVersions">API versions to try, newest first, if the server does not serve the type's own version.</param>
internal sealed record ObjectScope(string? Namespace, string? Label = null, bool MetadataOnly = false, params string[] FallbackVersions);

/// <summary>
/// Lists and watches objects. The KubeOps client is not used because it does not return the list's resource version, which is needed to
/// start the watch.
/// </summary>
internal sealed class ObjectSource<T>
    where T : IKubernetesObject<V1ObjectMeta>
{
    private const int PageSize = 250;
    private const string Json = "application/json";
    private const string Metadata = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json";
    private const string ListMetadata = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

    private readonly Kubernetes _kubernetes;
    private readonly ObjectScope _scope;
    private readonly KubernetesEntityAttribute _type;
    private readonly Queue<string> _fallbackVersions;
    private string _apiVersion;

    public ObjectSource(IKubernetes kubernetes, ObjectScope scope)
    {
        _kubernetes = kubernetes as Kubernetes
            ?? throw new ArgumentException($"expected a {typeof(Kubernetes)}, got a {kubernetes.GetType()}", nameof(kubernetes));
        _scope = scope;
        _type = typeof(T).GetCustomAttribute<KubernetesEntityAttribute>()
            ?? throw new InvalidOperationException($"{typeof(T)} has no [KubernetesEntity] attribute");
        _apiVersion = _type.ApiVersion;
        _fallbackVersions = new(scope.FallbackVersions);
    }

    /// <summary>Removes unused fields from each received object.</summary>
    public Action<T>? Trim { get; init; }

    /// <summary>Returns all objects and the resource version at which to start watching.</summary>
    public async Task<(IReadOnlyCollection<T> Objects, string Version)> ListAsync(CancellationToken cancellationToken)
    {
        List<T> objects = [];
        string? next = null;
        do
        {
            var page = await ListPageAsync(next, cancellationToken).ConfigureAwait(false);
            objects.AddRange((page.Items ?? []).Select(Prepare));
            next = page.Metadata?.ContinueProperty;
            if (string.IsNullOrEmpty(next))
                return (objects, page.Metadata?.ResourceVersion ?? string.Empty);
        }
        while (true);
    }

    /// <summary>Streams the changes after the given resource version until the server closes the watch.</summary>
    /// <exception cref="HttpOperationException">410 Gone: the server no longer has the changes after this version.</exception>
    public async IAsyncEnumerable<(WatchEventType Type, T Object)> WatchAsync(
        string version, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var query = $"watch=true&allowWatchBookmarks=true&timeoutSeconds=290&resourceVersion={Uri.EscapeDataString(version)}";
        using var response = await OpenAsync(query, _scope.MetadataOnly ? Metadata : Json, cancellationToken).ConfigureAwait(false);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false));
        while (await reader.ReadLineAsync(cancellationToken).ConfigureAwait(false) is { } line)
        {
            if (line.Length == 0)
                continue;
            var change = KubernetesJson.Deserialize<JsonElement>(line);
            var type = change.GetProperty("type").GetString();
            var body = change.GetProperty("object");
            if (type == "ERROR")
            {
                var status = KubernetesJson.Deserialize<V1Status>(body);
                throw Error((HttpStatusCode)(status.Code ?? 500), status.Message ?? "the server ended the watch");
            }

            yield return (Enum.Parse<WatchEventType>(type!, ignoreCase: true), Prepare(KubernetesJson.Deserialize<T>(body)));
        }
    }

    private async Task<Page> ListPageAsync(string? next, CancellationToken cancellationToken)
    {
        var query = $"limit={PageSize}" + (string.IsNullOrEmpty(next) ? string.Empty : $"&continue={Uri.EscapeDataString(next)}");
        while (true)
        {
            try
            {
                using var response = await OpenAsync(query, _scope.MetadataOnly ? ListMetadata : Json, cancellationToken).ConfigureAwait(false);
                // The deserializer reads synchronously and would otherwise block a thread-pool thread on the network.
                await response.Content.LoadIntoBufferAsync(cancellationToken).ConfigureAwait(false);
                var stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
                await using var _ = stream.ConfigureAwait(false);
                return KubernetesJson.Deserialize<Page>(stream);
            }
            catch (HttpOperationException error)
                when (error.Response.StatusCode == HttpStatusCode.NotFound && _fallbackVersions.TryDequeue(out var version))
            {
                _apiVersion = version;
            }
        }
    }

    private async Task<HttpResponseMessage> OpenAsync(string query, string accept, CancellationToken cancellationToken)
    {
        var path = (string.IsNullOrEmpty(_type.Group) ? $"api/{_apiVersion}" : $"apis/{_type.Group}/{_apiVersion}")
            + (_scope.Namespace is null ? string.Empty : $"/namespaces/{_scope.Namespace}")
            + $"/{_type.PluralName}?{query}"
            + (_scope.Label is null ? string.Empty : $"&labelSelector={Uri.EscapeDataString(_scope.Label)}");
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(_kubernetes.BaseUri, path)) { Version = HttpVersion.Version20 };
        request.Headers.TryAddWithoutValidation("Accept", accept);
        if (_kubernetes.Credentials is { } credentials)
            await credentials.ProcessHttpRequestAsync(request, cancellationToken).ConfigureAwait(false);
        var response = await _kubernetes.HttpClient
            .SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
            throw Error(response.StatusCode, await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Sets <c>apiVersion</c> and <c>kind</c>, which list items lack, and drops <c>managedFields</c> to save memory.</summary>
    private T Prepare(T target)
    {
        target.ApiVersion = string.IsNullOrEmpty(_type.Group) ? _apiVersion : $"{_type.Group}/{_apiVersion}";
        target.Kind = _type.Kind;
        target.Metadata.ManagedFields = null;
        Trim?.Invoke(target);
        return target;
    }

    private static HttpOperationException Error(HttpStatusCode code, string message)
    {
        using var response = new HttpResponseMessage(code);
        return new HttpOperationException($"{(int)code}: {message}") { Response = new HttpResponseMessageWrapper(response, message) };
    }

    private sealed class Page
    {
        public V1ListMeta? Metadata { get; set; }

        public List<T>? Items { get; set; }
    }
}
