// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;

namespace Raft.Benchmarks.ControlPlane;

/// <summary>
/// Generates a running pod of one of many applications. Applications differ in names, images, settings and shape. Their pods differ in
/// identifiers, addresses and times. Changing this class changes how well the benchmark's values compress.
/// </summary>
[SuppressMessage("Security", "CA5394", Justification = "The pods must be the same in each run.")]
internal sealed class PodManifest(int number)
{
    public const int Applications = 500;

    private const string Hex = "0123456789abcdef";
    private const string Suffix = "bcdfghjklmnpqrstvwxz2456789";

    private static readonly string[] Words =
        ("account audit auth basket billing broker cache catalog checkout cluster config consumer data delivery edge event export feed "
        + "fraud gateway graph image index ingest inventory invoice ledger limit mail media metrics mobile model notify order partner "
        + "payment pool portal price profile proxy query queue rank region replica report retry review route scheduler search session "
        + "shard shipping storage stream support sync tenant timeout token trace upload video wallet worker").Split(' ');

    private readonly Random _application = new(number % Applications);
    private readonly Random _pod = new(Applications + number);

    /// <param name="nameEnd">The end of the pod's name.</param>
    public (JsonObject Pod, JsonObject Status) Create(string nameEnd)
    {
        var (name, hash) = (Phrase('-', 2), _application.GetString(Suffix, 10));
        var tokenVolume = $"kube-api-access-{_pod.GetString(Suffix, 5)}";
        var volumes = Repeat(1, 3, () => $"{Phrase('-', 2)}-{_application.Next(100)}").Distinct().ToList();
        var containers = Repeat(1, 3, () => CreateContainer(volumes, tokenVolume));
        var labels = Map(Repeat(2, 6, () => ($"example.com/{Phrase('-', 2)}", Phrase('-', 1))));
        (labels["app.kubernetes.io/name"], labels["pod-template-hash"]) = (name, hash);
        var annotations = Map(Repeat(1, 5, () => ($"{Phrase('-', 1)}.example.com/{Phrase('-', 2)}", Setting())));
        (annotations["checksum/config"], annotations["example.com/sandbox"]) = (_application.GetString(Hex, 64), _pod.GetString(Hex, 64));
        var pod = JsonNode.Parse($$$"""
            {"apiVersion": "v1", "kind": "Pod",
             "metadata": {
               "name": "{{{name}}}-{{{hash}}}-{{{nameEnd}}}", "generateName": "{{{name}}}-{{{hash}}}-",
               "namespace": "{{{Phrase('-', 1)}}}-{{{number}}}", "labels": {{{labels}}}, "annotations": {{{annotations}}},
               "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "{{{name}}}-{{{hash}}}", "uid": "{{{Uid()}}}",
                                    "controller": true, "blockOwnerDeletion": true}]},
             "spec": {
               "nodeName": "node-{{{_pod.GetString(Hex, 8)}}}-{{{_pod.GetString(Suffix, 4)}}}", "serviceAccountName": "{{{name}}}",
               "securityContext": {"runAsUser": {{{_application.Next(1000, 65000)}}}, "runAsNonRoot": true},
               "containers": [{{{string.Join(',', containers)}}}],
               "volumes": [
                 {{{string.Concat(volumes.Select(Volume))}}}
                 {"name": "{{{tokenVolume}}}", "projected": {"sources": [
                   {"serviceAccountToken": {"expirationSeconds": 3607, "path": "token"}},
                   {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}}]}}]}}
            """)!.AsObject();
        return (pod, CreateStatus(containers));

        string Volume(string volume) => $$$"""{"name": "{{{volume}}}", "configMap": {"name": "{{{Phrase('-', 3)}}}"}},""";
    }

    private static JsonObject Map(IEnumerable<(string Key, string Value)> pairs) =>
        new(pairs.DistinctBy(static pair => pair.Key).Select(static pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));

    private JsonNode CreateContainer(List<string> volumes, string tokenVolume)
    {
        var (name, port) = ($"{Phrase('-', 1)}-{_application.GetString(Suffix, 3)}", _application.Next(1024, 10_000));
        var variables = Map(Repeat(6, 26, () => (Phrase('_', 3).ToUpperInvariant(), Setting())))
            .Select(static pair => $$"""{"name": "{{pair.Key}}", "value": "{{pair.Value}}"}""");
        var probe = $$"""{"httpGet": {"path": "/{{Phrase('/', 2)}}", "port": {{port}}}, "periodSeconds": {{_application.Next(5, 60)}}}""";
        var mounts = volumes.Select(volume => $$"""{"name": "{{volume}}", "mountPath": "/etc/{{volume}}"},""");
        return JsonNode.Parse($$$"""
            {"name": "{{{name}}}", "image": "images.example.com/{{{Phrase('/', 2)}}}:{{{_application.GetString(Hex, 12)}}}",
             "args": [{{{string.Join(',', Repeat(0, 5, () => $"\"--{Phrase('-', 2)}={Setting()}\""))}}}],
             "env": [{{{string.Join(',', variables)}}}], "ports": [{"name": "http", "containerPort": {{{port}}}}],
             "resources": {"requests": {"cpu": "{{{_application.Next(1, 40) * 50}}}m", "memory": "{{{_application.Next(1, 32) * 64}}}Mi"}},
             "livenessProbe": {{{probe}}}, "readinessProbe": {{{probe}}},
             "volumeMounts": [{{{string.Concat(mounts)}}}
               {"name": "{{{tokenVolume}}}", "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount", "readOnly": true}]}
            """)!;
    }

    private JsonObject CreateStatus(List<JsonNode> containers)
    {
        var (host, address, started) = (Address(), Address(), DateTime.UnixEpoch.AddSeconds(_pod.Next(1_780_000_000, 1_790_000_000)));
        var conditions =
            from type in (string[])["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]
            select $$"""{"type": "{{type}}", "status": "True", "lastTransitionTime": "{{started.AddSeconds(_pod.Next(60)):s}}Z"}""";
        var states = containers.Select(container => $$$"""
            {"name": "{{{container["name"]}}}", "image": "{{{container["image"]}}}", "ready": true, "started": true, "restartCount": 0,
             "imageID": "{{{container["image"]}}}@sha256:{{{_application.GetString(Hex, 64)}}}",
             "containerID": "containerd://{{{_pod.GetString(Hex, 64)}}}",
             "state": {"running": {"startedAt": "{{{started.AddSeconds(_pod.Next(60)):s}}}Z"} } }
            """);
        return JsonNode.Parse($$$"""
            {"status": {
              "phase": "Running", "hostIP": "{{{host}}}", "hostIPs": [{"ip": "{{{host}}}"}], "podIP": "{{{address}}}",
              "podIPs": [{"ip": "{{{address}}}"}], "startTime": "{{{started:s}}}Z", "conditions": [{{{string.Join(',', conditions)}}}],
              "containerStatuses": [{{{string.Join(',', states)}}}]}}
            """)!.AsObject();
    }

    private string Setting() => _application.Next(6) switch
    {
        0 => $"https://{Phrase('-', 2)}.{Phrase('-', 1)}.svc.cluster.local:{_application.Next(1024, 10_000)}/{Phrase('/', 1)}",
        1 => _application.GetString(Hex, 32),
        2 => $"{_application.Next(100_000)}",
        3 => _application.Next(2) == 0 ? "true" : "false",
        _ => Phrase('-', _application.Next(1, 4)),
    };

    private string Phrase(char separator, int words) => string.Join(separator, _application.GetItems(Words, words));

    private List<T> Repeat<T>(int least, int most, Func<T> create) =>
        [.. Enumerable.Range(0, _application.Next(least, most + 1)).Select(_ => create())];

    private string Address() => $"10.{_pod.Next(256)}.{_pod.Next(256)}.{_pod.Next(1, 255)}";

    private string Uid() => $"{Guid.Parse(_pod.GetString(Hex, 32))}";
}
