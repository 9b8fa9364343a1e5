// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Objects;

/// <summary>Adds <c>spec.podSpec</c> to the pod that the operator has built. It can add anything, but change nothing.</summary>
internal static class PodAdditions
{
    private const string Root = "spec.podSpec";
    private const string Server = $"{Root}.containers[{ClusterNames.Container}]";

    /// <summary>The lists whose items are merged, with the fields that identify the items.</summary>
    private static readonly Dictionary<string, string> Keys = new()
    {
        ["containers"] = "name",
        ["env"] = "name",
        ["ports"] = "name",
        ["volumes"] = "name",
        ["volumeMounts"] = "mountPath",
    };

    /// <summary>The fields that the operator leaves unset, because it relies on their defaults.</summary>
    private static readonly HashSet<string> Defaults =
    [
        $"{Root}.hostname", $"{Root}.subdomain", $"{Root}.hostNetwork", $"{Root}.nodeName", $"{Root}.restartPolicy",
        $"{Root}.activeDeadlineSeconds", $"{Root}.serviceAccount", $"{Server}.command", $"{Server}.restartPolicy",
    ];

    /// <exception cref="JsonException">A value has the wrong type.</exception>
    /// <exception cref="FormatException">A quantity is invalid.</exception>
    public static V1PodSpec Apply(V1PodSpec own, RaftClusterSpec spec) => Apply(own, spec, []);

    public static IReadOnlyList<string> Validate(V1PodSpec own, RaftClusterSpec spec)
    {
        List<string> problems = [];
        try
        {
            var given = Read(spec);
            FindUnknownFields(ToJson(spec.PodSpec!), ToJson(given), Root, problems);
            problems.AddRange(FindMissingVolumes(Apply(own, spec, problems)));
            problems.AddRange(FindServerProblems(given));
        }
        catch (Exception error) when (error is JsonException or FormatException or InvalidOperationException or ArgumentException)
        {
            problems.Add(error is JsonException { Path: ['$', .. var path] }
                ? $"{Root}{path} has the wrong type; lists need brackets, and text needs quotes; see `kubectl explain pod.spec`"
                : $"{Root} is invalid: {error.Message}");
        }

        return problems;
    }

    private static V1PodSpec Apply(V1PodSpec own, RaftClusterSpec spec, List<string> problems)
    {
        if (spec.PodSpec is not { Count: > 0 })
            return own;

        var merged = ToJson(own).AsObject();
        Merge(merged, ToJson(Read(spec)).AsObject(), Root, problems);
        return KubernetesJson.Deserialize<V1PodSpec>(merged.ToJsonString());
    }

    private static V1PodSpec Read(RaftClusterSpec spec) => KubernetesJson.Deserialize<V1PodSpec>(ToJson(spec.PodSpec!).ToJsonString());

    private static JsonNode ToJson(object value) => JsonNode.Parse(KubernetesJson.Serialize(value))!;

    private static void Merge(JsonObject own, JsonObject given, string parent, List<string> problems)
    {
        foreach (var (name, value) in given)
        {
            var path = $"{parent}.{name}";
            if (own[name] is JsonObject inner && value is JsonObject additions)
                Merge(inner, additions, path, problems);
            else if (own[name] is JsonArray items && value is JsonArray more && Keys.TryGetValue(name, out var key))
                Merge(items, more, key, path, problems);
            else if (own[name] is null && !Defaults.Contains(path))
                own[name] = value?.DeepClone();
            else if (!JsonNode.DeepEquals(own[name], value))
                problems.Add($"{path} is reserved for the operator; remove it, or use the field of the spec that sets it");
        }
    }

    private static void Merge(JsonArray own, JsonArray given, string key, string path, List<string> problems)
    {
        foreach (var item in given.OfType<JsonObject>())
        {
            if (item[key] is { } name && own.FirstOrDefault(other => JsonNode.DeepEquals(other![key], name)) is JsonObject existing)
                Merge(existing, item, $"{path}[{name}]", problems);
            else
                own.Add(item.DeepClone());
        }
    }

    /// <summary>The schema accepts any field, so a misspelled one would be ignored.</summary>
    private static void FindUnknownFields(JsonNode? given, JsonNode? known, string path, List<string> problems)
    {
        if (given is not null && known is null)
            problems.Add($"{path} is unknown; see `kubectl explain pod.spec`");
        foreach (var (name, value) in known is JsonObject ? given as JsonObject ?? [] : [])
            FindUnknownFields(value, known![name], $"{path}.{name}", problems);
        foreach (var (index, item) in (known is JsonArray ? given as JsonArray ?? [] : []).Index())
            FindUnknownFields(item, known![index], $"{path}[{index}]", problems);
    }

    private static IEnumerable<string> FindMissingVolumes(V1PodSpec pod) =>
        from container in pod.Containers.Concat(pod.InitContainers ?? [])
        from mount in container?.VolumeMounts ?? []
        where mount?.Name != ClusterNames.ClaimTemplate && pod.Volumes?.Any(volume => volume?.Name == mount?.Name) != true
        select $"{Root}: container {container.Name} mounts '{mount?.Name}', which is not in {Root}.volumes";

    private static IEnumerable<string> FindServerProblems(V1PodSpec given)
    {
        if (given.Volumes?.Any(volume => volume?.Name is ClusterNames.ClaimTemplate or "server-tls" or "peer-tls") == true)
            yield return $"{Root}.volumes has the name of one of the operator's volumes; choose another one";

        foreach (var container in (given.Containers ?? []).Concat(given.InitContainers ?? []).OfType<V1Container>())
        {
            if (container is { Image: null, Name: not ClusterNames.Container })
                yield return $"{Root}: container {container.Name} needs an image; the server's container is {ClusterNames.Container}";
            if (container.Name != ClusterNames.Container)
                continue;

            // The server also reads its flags from the environment.
            if (container.EnvFrom is { Count: > 0 })
                yield return $"{Server}.envFrom could set reserved flags; list the variables in env, with valueFrom";
            foreach (var variable in (container.Env ?? []).Where(variable => IsReserved(variable?.Name)))
                yield return $"{Server}.env[{variable.Name}] is reserved for the operator";
            foreach (var mount in (container.VolumeMounts ?? []).Where(mount => HidesFiles($"{mount?.MountPath?.TrimEnd('/')}/")))
                yield return $"{Server}.volumeMounts[{mount?.MountPath}] would hide the data or the certificates; choose another path";
        }

        static bool IsReserved(string? name) => name is "POD_NAME" or "POD_NAMESPACE"
            || (name?.Split('_', 2) is ["RAFT" or "ETCD", var flag]
                && ServerFlags.Reserved.Contains(flag.Replace('_', '-'), StringComparer.OrdinalIgnoreCase));

        static bool HidesFiles(string path) => path.StartsWith($"{ServerFlags.VolumePath}/", StringComparison.Ordinal)
            || path.StartsWith($"{ServerFlags.TlsPath}/server/", StringComparison.Ordinal)
            || path.StartsWith($"{ServerFlags.TlsPath}/peer/", StringComparison.Ordinal);
    }
}
