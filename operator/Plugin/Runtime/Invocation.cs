// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Raft.Client.Commands;
using Raft.Operator.Api;
using Raft.Operator.Extensions.CustomResources;
using Raft.Operator.Planning.Reporting;
using k8s;
using k8s.Models;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>One run of a command.</summary>
internal sealed class Invocation(ParseResult parsed, ResourceApi api, CancellationToken stop)
{
    private static readonly JsonSerializerOptions Indented =
        new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public ResourceApi Api => api;

    public CancellationToken Stop => stop;

    public int ExitCode { get; set; }

    public static Finding? Condition(RaftCluster cluster, string type) => Finding.Read(cluster.Status?.Conditions, type);

    /// <summary>Describes what the operator is doing. Throws if it will not act.</summary>
    public static string Activity(RaftCluster cluster) =>
        cluster.Spec.Paused ? throw new PluginException($"RaftCluster {cluster.Name()} is paused; set spec.paused to false")
        : cluster.Spec.Hibernated == true ? throw Parked(cluster)
        : Condition(cluster, ConditionTypes.SpecValid) is { Status: false } invalid ? throw new PluginException(invalid.Message)
        : Condition(cluster, ConditionTypes.Progressing) is { Status: true } step ? step.Message
        : "waiting for the operator";

    /// <exception cref="PluginException">The cluster is parked.</exception>
    public static void RequireAwake(RaftCluster cluster)
    {
        if (HibernationReport.IsReported(cluster))
            throw Parked(cluster);
    }

    public T? Get<T>(Option<T> flag) => parsed.GetValue(flag);

    public T? Get<T>(Argument<T> argument) => parsed.GetValue(argument);

    public Task<RaftCluster> GetClusterAsync(string? name = null) =>
        api.SelectAsync<RaftCluster>(name ?? Get(Flags.Cluster), "name one of these RaftClusters");

    /// <summary>Prints a value if the caller has asked for JSON or YAML. Returns false otherwise.</summary>
    public bool TryPrint(object value, string? defaultFormat = null)
    {
        var format = Get(Flags.Output) ?? defaultFormat;
        var json = ResourceApi.ToJson(value);
        if (format is not null)
            Console.Write(format == "json" ? json.ToJsonString(Indented) + "\n" : "---\n" + YamlText.Of(json));
        return format is not null;
    }

    /// <summary>Reports a result without disturbing JSON or YAML output.</summary>
    public void Say(string text) => (Get(Flags.Output) is null ? Console.Out : Console.Error).WriteLine(Terminal.Clean(text));

    public async Task ConfirmAsync(string consequence)
    {
        await Console.Error.WriteLineAsync(Terminal.Clean(consequence));
        if (Get(Flags.Yes) || Get(Flags.DryRun))
            return;

        // Reading a line cannot be canceled, and an interrupted command may have a request to withdraw.
        await Console.Error.WriteAsync(Console.IsInputRedirected ? "Continue? [y/N]\n" : "Continue? [y/N] ");
        var answer = await Task.Run(Console.ReadLine, stop).WaitAsync(stop);
        if (answer?.Trim().ToUpperInvariant() is not ("Y" or "YES"))
            throw new PluginException("not confirmed; answer yes, or add --yes");
    }

    /// <returns>Whether to wait for the result.</returns>
    public Task<bool> CreateAsync<T>(string name, object spec) =>
        ChangeAsync<T>(name, new() { ["spec"] = ResourceApi.ToJson(spec) }, api.CreateAsync<T>, "created");

    /// <inheritdoc cref="CreateAsync"/>
    public Task<bool> PatchAsync<T>(string name, JsonObject change) =>
        ChangeAsync<T>(name, change, manifest => api.PatchAsync<T>(name, manifest), "patched");

    /// <inheritdoc cref="CreateAsync"/>
    public Task<bool> AnnotateAsync<T>(string name, string key, string value) =>
        PatchAsync<T>(name, new() { ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [key] = value } } });

    /// <summary>Polls an object and shows its progress, until that is null.</summary>
    /// <param name="afterTimeout">Describes the consequence of a timeout.</param>
    public async Task<T> WaitAsync<T>(string name, Func<T, string?> getProgress, string afterTimeout = "but the operator continues")
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var deadline = DateTime.UtcNow + TimeArguments.ParseDuration(Get(Flags.Timeout)!);
        var current = await api.GetAsync<T>(name);
        await Terminal.ShowProgressAsync(async show =>
        {
            for (string? shown = null; getProgress(current) is { } progress; current = await api.GetAsync<T>(name))
            {
                if (DateTime.UtcNow > deadline)
                    throw new PluginException($"timed out, {afterTimeout}: {progress}");
                if (progress != shown)
                    show(shown = progress);
                await Task.Delay(TimeSpan.FromSeconds(0.5), stop);
            }
        });
        return current;
    }

    private static PluginException Parked(RaftCluster cluster) =>
        new($"RaftCluster {cluster.Name()} is parked; set spec.hibernated to false");

    private async Task<bool> ChangeAsync<T>(string name, JsonObject fields, Func<JsonNode, Task> send, string verb)
    {
        var type = typeof(T).GetKubernetesTypeMetadata();
        var manifest = MergePatch.Apply(
            new JsonObject
            {
                ["apiVersion"] = $"{type.Group}/{type.ApiVersion}".TrimStart('/'),
                ["kind"] = type.Kind,
                ["metadata"] = new JsonObject { ["name"] = name, ["namespace"] = api.Namespace },
            },
            fields);
        if (Get(Flags.DryRun))
        {
            // An annotation is a request for one operation, which does not belong in Git.
            var use = fields.ContainsKey("spec") ? "Add these fields to your manifest, or pass them" : "Pass these fields";
            if (verb == "patched")
                await Console.Error.WriteLineAsync($"{use} to `kubectl patch --type merge`.");
            return !TryPrint(manifest, "yaml");
        }

        await send(manifest);
        TryPrint(manifest);
        Say($"{type.Kind.ToLowerInvariant()}/{name} {verb}");
        return Get(Flags.Wait);
    }
}
