// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>Reads and changes the objects of one namespace, as the caller, through <c>kubectl proxy</c>.</summary>
internal sealed class ResourceApi(
    Kubectl kubectl, KubectlServer proxy, DirectoryInfo folder, Kubernetes client, string @namespace, CancellationToken stop) : IDisposable
{
    /// <summary>The API server tests a value by its JSON text, in which it escapes a quote with a backslash.</summary>
    private static readonly JsonSerializerOptions ShortEscapes = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public Kubectl Kubectl => kubectl;

    public Kubernetes Client => client;

    public string Namespace => @namespace;

    public static async Task<ResourceApi> ConnectAsync(ParseResult parsed, CancellationToken stop)
    {
        var kubectl = new Kubectl(parsed);
        var (@namespace, hasServerPath) = await kubectl.ReadContextAsync(stop);
        var folder = Directory.CreateTempSubdirectory("kubectl-raft-"); // only the caller can open the socket
        var socket = Path.Combine(folder.FullName, "api");
        try
        {
            var proxy = await kubectl.ServeAsync(
                ["proxy", $"--unix-socket={socket}", .. hasServerPath ? ["--append-server-path"] : Array.Empty<string>()], stop);
            var configuration = new KubernetesClientConfiguration
            {
                Host = "http://localhost",
                HttpClientTimeout = TimeSpan.FromSeconds(Console.IsInputRedirected ? 30 : 180), // a person may have to log in
                FirstMessageHandlerSetup = handler =>
                    (handler.UseProxy, handler.ConnectCallback) = (false, (_, token) => ConnectAsync(socket, token)),
            };
            var client = new Kubernetes(configuration, new RetryAfterHandler());
            return new(kubectl, proxy, folder, client, parsed.GetValue(Flags.Namespace) ?? @namespace, stop);
        }
        catch
        {
            folder.Delete(recursive: true);
            throw;
        }
    }

    public static JsonNode ToJson(object value) => value as JsonNode ?? JsonNode.Parse(KubernetesJson.Serialize(value))!;

    public async Task<T?> FindAsync<T>(string name)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            return await Of<T>().ReadNamespacedAsync<T>(@namespace, name, stop);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    public async Task<T> GetAsync<T>(string name)
        where T : class, IKubernetesObject<V1ObjectMeta> => await FindAsync<T>(name) ?? throw new PluginException(
            $"{TypeOf<T>().Kind} '{name}' does not exist in namespace {@namespace}; see `kubectl get {TypeOf<T>().PluralName} -A`");

    /// <summary>Returns the named object, or the only one of its kind.</summary>
    /// <param name="remedy">How to name the object.</param>
    public async Task<T> SelectAsync<T>(string? name, string remedy)
        where T : class, IKubernetesObject<V1ObjectMeta> => name is not null ? await GetAsync<T>(name) : await ListAsync<T>() switch
        {
            [var only] => only,
            [] => throw new PluginException($"namespace {@namespace} has no {TypeOf<T>().Kind}; create one, or select another with -n"),
            var all => throw new PluginException($"{remedy}: {string.Join(", ", all.Select(one => one.Name()))}"),
        };

    public async Task<IList<T>> ListAsync<T>(string? labels = null)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var type = TypeOf<T>();
        try
        {
            return (await client.CustomObjects.ListNamespacedCustomObjectAsync<ItemList<T>>(
                type.Group, type.ApiVersion, @namespace, type.PluralName, labelSelector: labels, cancellationToken: stop)).Items;
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.NotFound)
        {
            throw new PluginException($"this Kubernetes cluster does not know {type.Kind}; install the operator, or check the context");
        }
    }

    /// <summary>Like <see cref="ListAsync"/>, but for optional details: without the permission, the list is empty.</summary>
    public async Task<IList<T>> TryListAsync<T>()
        where T : IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            return await ListAsync<T>();
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.Forbidden)
        {
            return [];
        }
    }

    public Task CreateAsync<T>(JsonNode resource) => client.CustomObjects.CreateNamespacedCustomObjectAsync(
        resource, RaftCluster.Group, RaftCluster.Version, @namespace, TypeOf<T>().PluralName, cancellationToken: stop);

    public Task<T> PatchAsync<T>(string name, JsonNode change, bool isDryRun = false) =>
        client.CustomObjects.PatchNamespacedCustomObjectAsync<T>(
            new V1Patch(change.ToJsonString(), V1Patch.PatchType.MergePatch), TypeOf<T>().Group, TypeOf<T>().ApiVersion, @namespace,
            TypeOf<T>().PluralName, name, dryRun: isDryRun ? "All" : null, fieldValidation: "Strict", cancellationToken: stop);

    /// <summary>Applies a JSON patch that withdraws a request, also after the command has been interrupted.</summary>
    public Task CleanUpAsync<T>(string name, JsonArray operations) => client.CustomObjects.PatchNamespacedCustomObjectAsync(
        new V1Patch(operations.ToJsonString(ShortEscapes), V1Patch.PatchType.JsonPatch), RaftCluster.Group, RaftCluster.Version, @namespace,
        TypeOf<T>().PluralName, name, cancellationToken: CancellationToken.None);

    /// <summary>Deletes a temporary resource, also after the command has been interrupted.</summary>
    public Task CleanUpAsync<T>(string name) => client.CustomObjects.DeleteNamespacedCustomObjectAsync(
        RaftCluster.Group, RaftCluster.Version, @namespace, TypeOf<T>().PluralName, name, cancellationToken: CancellationToken.None);

    public void Dispose()
    {
        client.Dispose();
        proxy.Dispose();
        folder.Delete(recursive: true);
    }

    private static async ValueTask<Stream> ConnectAsync(string path, CancellationToken stop)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), stop);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static KubernetesEntityAttribute TypeOf<T>() => typeof(T).GetKubernetesTypeMetadata();

    private GenericClient Of<T>() => new(client, TypeOf<T>().Group, TypeOf<T>().ApiVersion, TypeOf<T>().PluralName, disposeClient: false);

    private sealed record ItemList<T>(IList<T> Items);
}
