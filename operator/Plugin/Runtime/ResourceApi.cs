// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>Reads and changes the objects of one namespace, as the caller.</summary>
internal sealed class ResourceApi(Kubernetes client, string @namespace, CancellationToken stop) : IDisposable
{
    public Kubernetes Client => client;

    public string Namespace => @namespace;

    /// <summary>Lets kubectl resolve the configuration, so that both merge files and select the context in the same way.</summary>
    public static async Task<ResourceApi> ConnectAsync(ParseResult parsed, CancellationToken stop)
    {
        var flags = new[] { Flags.Context, Flags.Kubeconfig }.Where(flag => parsed.GetValue(flag) is not null)
            .Select(flag => $"{flag.Name}={parsed.GetValue(flag)}").ToList();
        var kubectl = Environment.GetEnvironmentVariable("KUBECTL_PATH") ?? "kubectl";
        using var process = Start(new(kubectl, ["config", "view", "--minify", "--flatten", .. flags])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        });
        var output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(stop), process.StandardError.ReadToEndAsync(stop));
        await process.WaitForExitAsync(stop);

        using var text = new MemoryStream(Encoding.UTF8.GetBytes(output[0]));
        var configuration = process.ExitCode == 0 ? await KubernetesClientConfiguration.BuildConfigFromConfigFileAsync(text)
            : flags.Count == 0 && KubernetesClientConfiguration.IsInCluster() ? KubernetesClientConfiguration.InClusterConfig()
            : throw new PluginException($"kubectl has no usable context; check KUBECONFIG and --context ({output[1].Trim()})");
        configuration.HttpClientTimeout = TimeSpan.FromSeconds(30);
        return new(new Kubernetes(configuration), parsed.GetValue(Flags.Namespace) ?? configuration.Namespace ?? "default", stop);
    }

    public static Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception)
        {
            throw new PluginException($"cannot run {start.FileName}; install it, and add it to PATH");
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

    public Task CreateAsync<T>(JsonNode resource) => client.CustomObjects.CreateNamespacedCustomObjectAsync(
        resource, RaftCluster.Group, RaftCluster.Version, @namespace, TypeOf<T>().PluralName, cancellationToken: stop);

    public Task<T> PatchAsync<T>(string name, JsonNode change, bool isDryRun = false) =>
        client.CustomObjects.PatchNamespacedCustomObjectAsync<T>(
            new V1Patch(change.ToJsonString(), V1Patch.PatchType.MergePatch), TypeOf<T>().Group, TypeOf<T>().ApiVersion, @namespace,
            TypeOf<T>().PluralName, name, dryRun: isDryRun ? "All" : null, fieldValidation: "Strict", cancellationToken: stop);

    public void Dispose() => client.Dispose();

    private static KubernetesEntityAttribute TypeOf<T>() => typeof(T).GetKubernetesTypeMetadata();

    private GenericClient Of<T>() => new(client, TypeOf<T>().Group, TypeOf<T>().ApiVersion, TypeOf<T>().PluralName, disposeClient: false);

    private sealed record ItemList<T>(IList<T> Items);
}
