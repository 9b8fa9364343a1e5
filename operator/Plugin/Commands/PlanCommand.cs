// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Preview;
using Raft.Operator.Plugin.Runtime;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.Serialization;

namespace Raft.Operator.Plugin.Commands;

internal static class PlanCommand
{
    private static readonly Option<string> Manifest = new("--filename", "-f") { Description = "A manifest, or - for standard input." };
    private static readonly Option<string[]> Settings = new("--set") { Description = "A change, such as spec.replicas=5." };

    private static readonly IDeserializer Yaml = new DeserializerBuilder().WithAttemptingUnquotedStringTypeDeserialization().Build();

    public static Command Create() =>
        new Command("plan", "Show what the operator would do. Changes nothing.") { Flags.Cluster, Manifest, Settings, Flags.Output }
            .Running(RunAsync);

    private static async Task RunAsync(Invocation call)
    {
        var manifest = call.Get(Manifest) is { } path ? ReadManifest(path, call.Api.Namespace, call.Get(Flags.Cluster)) : null;
        var current = await call.GetClusterAsync((string?)manifest?["metadata"]?["name"]);
        var spec = manifest?["spec"]?.DeepClone().AsObject() ?? [];
        if (manifest is not null && current.GetAnnotation("kubectl.kubernetes.io/last-applied-configuration") is { } applied)
            MergePatch.AddRemovals(spec, JsonNode.Parse(applied)?["spec"] as JsonObject ?? []);
        foreach (var setting in call.Get(Settings) ?? [])
            Set(spec, ResourceApi.ToJson(current.Spec), setting);

        var changed = spec.Count == 0 ? current : await ValidateAsync(call, current, new JsonObject { ["spec"] = spec });
        var members = changed.Spec.Storage.Size == current.Spec.Storage.Size ? [] : (await MemberSurvey.TakeAsync(call, current)).Members;
        var objects = await ObserveAsync(call, changed);
        var preview = PlanPreview.Create(changed, objects, DateTimeOffset.UtcNow, members.Max(member => member.StoreBytes) ?? 0);
        if (Invocation.Condition(changed, ConditionTypes.SpecValid) is { Status: false } invalid)
            throw new PluginException(invalid.Message);
        if (preview.Steps.Count > 0 && objects.StatefulSet is { } set)
            await CheckPodAsync(call, changed, set);
        if (changed.Spec.Storage.StorageClassName is { Length: > 0 } name && name != current.Spec.Storage.StorageClassName)
            await CheckStorageClassAsync(call, name);
        if (changed is { Status.Bootstrapped: true, Spec.Bootstrap: { Follow: null } wanted } && changed.Status.Mirroring != true
            && KubernetesJson.Serialize(wanted) != KubernetesJson.Serialize(current.Spec.Bootstrap))
            preview = preview with { Notes = [.. preview.Notes ?? [], "spec.bootstrap has no effect, because the cluster has data"] };
        if (!call.TryPrint(preview))
            Print(preview);
    }

    /// <summary>Only warns, because a policy may treat the caller differently from the StatefulSet's controller.</summary>
    private static async Task CheckPodAsync(Invocation call, RaftCluster cluster, V1StatefulSet set)
    {
        var changed = set with { Spec = set.Spec with { Template = new DesiredState(cluster).Template } };
        if (await new PodTrial(call.Api.Client, TimeProvider.System).TryAsync(cluster, changed, ordinal: 0, call.Stop) is { } cause)
            await Console.Error.WriteLineAsync(Terminal.Clean($"warning: {PodTrouble.DescribeRejection(cause)}"));
    }

    /// <summary>Only warns, because volumes that were created by hand need no StorageClass.</summary>
    private static async Task CheckStorageClassAsync(Invocation call, string name)
    {
        try
        {
            await call.Api.Client.StorageV1.ReadStorageClassAsync(name, cancellationToken: call.Stop);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            var problem = error.Response.StatusCode == HttpStatusCode.NotFound ? "does not exist" : "cannot be read with your permissions";
            await Console.Error.WriteLineAsync(Terminal.Clean($"warning: StorageClass {name} {problem}; the move needs its volumes"));
        }
    }

    private static JsonNode ReadManifest(string path, string @namespace, string? name)
    {
        using var reader = path == "-" ? new StreamReader(Console.OpenStandardInput()) : new StreamReader(path);
        var (parser, found) = (new Parser(reader), new List<JsonNode>());
        try
        {
            for (parser.Consume<StreamStart>(); parser.Accept<DocumentStart>(out _);)
            {
                var document = Convert(Yaml.Deserialize(parser)) as JsonObject;
                found.AddRange((document?["items"] as JsonArray ?? [document]).OfType<JsonObject>()
                    .Where(one => (string?)one["kind"] == RaftCluster.KindName));
            }
        }
        catch (YamlException error)
        {
            throw new PluginException($"{path}, line {error.Start.Line}: {error.Message}");
        }

        var names = string.Join(", ", found.Select(NameOf));
        var named = found.FindAll(one => name is null || NameOf(one) == name);
        return named.FindAll(one => NamespaceOf(one) == @namespace) switch
        {
            [var only] => only,
            [] when named.Select(NamespaceOf).FirstOrDefault() is { } other =>
                throw new PluginException($"the manifest is for namespace {other}; add -n {other}"),
            [] when found.Count == 0 => throw new PluginException($"{path} has no document with `kind: {RaftCluster.KindName}`"),
            [] => throw new PluginException($"{path} has no RaftCluster '{name}'; name one of these: {names}"),
            _ => throw new PluginException($"{path} has several RaftClusters; name one that occurs once: {names}"),
        };

        string NamespaceOf(JsonNode cluster) => cluster["metadata"]?["namespace"]?.ToString() is { Length: > 0 } text ? text : @namespace;

        string NameOf(JsonNode cluster) =>
            (cluster["metadata"] as JsonObject)?["name"]?.ToString() is { Length: > 0 } text
                ? text
                : throw new PluginException($"{path} has a RaftCluster without a name; set metadata.name");
    }

    private static JsonNode? Convert(object? yaml) => System.Text.Json.JsonSerializer.SerializeToNode(yaml);

    private static void Set(JsonObject patch, JsonNode? current, string setting)
    {
        if (setting.Split('=', 2) is not [var field, var value] || field.Split('.') is not ["spec", .. var parents, var last])
            throw new PluginException($"'{setting}' is not a change of the spec; write it as in spec.replicas=5");

        foreach (var parent in parents)
            (patch, current) = ((patch[parent] ??= new JsonObject()).AsObject(), (current as JsonObject)?[parent]);

        // A version such as 1.10 must not become a number.
        var isText = (current as JsonObject)?[last]?.GetValueKind() == System.Text.Json.JsonValueKind.String && value != "null";
        patch[last] = isText ? value : Convert(Yaml.Deserialize(value));
    }

    /// <summary>Lets the API server add defaults and check the change, if the caller may make it.</summary>
    private static async Task<RaftCluster> ValidateAsync(Invocation call, RaftCluster current, JsonObject patch)
    {
        try
        {
            return await call.Api.PatchAsync<RaftCluster>(current.Name(), patch, isDryRun: true);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.Forbidden)
        {
            var changed = KubernetesJson.Deserialize<RaftCluster>(MergePatch.Apply(ResourceApi.ToJson(current), patch).ToJsonString());
            RejectUnknownFields(patch, ResourceApi.ToJson(changed));
            await Console.Error.WriteLineAsync($"warning: not all rules were checked: {Terminal.Clean(PluginException.Describe(error))}");
            return changed;
        }
        catch (HttpOperationException error) when (PluginException.Describe(error).Split("strict decoding error: ") is [_, var cause])
        {
            throw new PluginException($"{cause}; see `kubectl explain raftcluster.spec`"); // the full message repeats the resource
        }
    }

    private static void RejectUnknownFields(JsonNode given, JsonNode? known)
    {
        if (known is null)
            throw new PluginException($"unknown field \"{given.GetPath()[2..]}\"; see `kubectl explain raftcluster.spec`");
        foreach (var (name, value) in (given as JsonObject ?? []).Where(field => field.Value is not null))
            RejectUnknownFields(value!, known[name]);
    }

    private static async Task<ClusterObservation> ObserveAsync(Invocation call, RaftCluster cluster)
    {
        var (api, names) = (call.Api, ClusterNames.Of(cluster));
        var budget = await api.FindAsync<V1PodDisruptionBudget>(names.Cluster);
        IKubernetesObject<V1ObjectMeta>?[] objects =
        [
            budget, await api.FindAsync<V1ServiceAccount>(names.Cluster), await api.FindAsync<V1Service>(names.PeerService),
            await api.FindAsync<V1Service>(names.ClientService),
        ];
        var pods = await api.ListAsync<V1Pod>(Labels.SelectorText(names));
        var claims = await api.ListAsync<V1PersistentVolumeClaim>(Labels.SelectorText(names));
        var volumes = claims.Select(claim => VolumeView.From(claim, names)).OfType<VolumeView>();
        using var nodes = new NodeReader(api.Client, TimeProvider.System);
        return new()
        {
            Nodes = await nodes.ReadAsync(isUrgent: true, call.Stop),
            StatefulSet = await api.FindAsync<V1StatefulSet>(names.StatefulSet),
            Objects = [.. objects.OfType<IKubernetesObject<V1ObjectMeta>>()],
            Pods = [.. pods.Select(pod => PodView.From(pod, names)).OfType<PodView>()],
            Volumes = await StorageClassReader.CompleteAsync(api.Client, cluster, volumes, call.Stop),
            Features = new(PolicyV1: true, UnhealthyPodEvictionPolicy: budget?.Spec.UnhealthyPodEvictionPolicy is not null),
        };
    }

    private static void Print(PlanPreview preview)
    {
        if (preview.Steps.Count > 0)
        {
            Terminal.Table(["ACTION", "TOLERANCE", "DESCRIPTION"], preview.Steps.Select(
                step => new object?[] { step.Action, step.Tolerance < 0 ? "no quorum" : step.Tolerance, step.Description }));
            Console.WriteLine(
                $"\nRestarts: {preview.Restarts}. Leadership transfers: {preview.LeadershipTransfers}. "
                + $"Lowest fault tolerance: {StatusCommand.DescribeTolerance(preview.LowestTolerance)}.");
        }

        if (preview.Move is not null)
        {
            Console.WriteLine(preview.Move == PlanPreview.InPlace
                ? "The members move in place: each one leaves before its successor joins."
                : "The move needs a temporary member, with one more pod and volume.");
        }

        if (preview.Obstacle is not null)
            Console.WriteLine($"The plan ends here: {Terminal.Clean(preview.Obstacle)}");
        else if (preview.Steps.Count == 0)
            Console.WriteLine("The members, pods and volumes would not change.");
        foreach (var note in preview.Notes ?? [])
            Console.WriteLine($"Note: {Terminal.Clean(note)}");
    }
}
