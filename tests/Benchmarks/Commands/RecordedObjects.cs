// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using Raft.Processes;

namespace Raft.Benchmarks.Commands;

/// <summary>Creates objects with the status that an operator and a kubelet would have recorded. No pod has a node.</summary>
[SuppressMessage("Security", "CA5394", Justification = "The objects must be the same in each run.")]
internal sealed class RecordedObjects(KubeApiServer server, string @namespace)
{
    public const string Cluster = "running";

    /// <summary>A cluster that the operator has not seen yet.</summary>
    public const string NewCluster = "new";

    private const string ApiVersion = "raft.io/v1alpha1";
    private const string Time = "2026-01-01T00:00:00Z";

    private static readonly string Release = typeof(RecordedObjects).Assembly.GetName().Version!.ToString(fieldCount: 3);

    private readonly Random _random = new(1);

    public static string BackupName(int number) => $"backup-{number}";

    public async Task CreateAsync(int members, int backups)
    {
        await server.SendAsync(HttpMethod.Post, "/api/v1/namespaces", $$"""{"metadata": {"name": "{{@namespace}}"} }""");
        await CreatePodAsync("operator", """{"app.kubernetes.io/name": "raft-operator"}""");
        await CreateClustersAsync(members);
        await CreateResourceAsync("RaftBackupStore", "store", """{"s3": {"bucket": "backups"} }""", $$"""{"probedAt": "{{Time}}"}""");
        for (var number = 0; number < backups; number++)
            await CreateBackupAsync(number);
    }

    private async Task CreateClustersAsync(int members)
    {
        var ordinals = Enumerable.Range(0, members).ToList();
        foreach (var ordinal in ordinals)
            await CreatePodAsync($"{Cluster}-{ordinal}", $$"""{"raft.io/cluster": "{{Cluster}}"}""");

        var spec = $$"""{"version": "{{Release}}", "replicas": {{members}}, "tls": {"enabled": false} }""";
        await CreateResourceAsync("RaftCluster", NewCluster, spec, status: "{}");
        await CreateResourceAsync("RaftCluster", Cluster, spec, $$"""
            {"phase": "Running", "observedGeneration": 1, "bootstrapped": true, "clusterId": "c1", "leader": "{{Cluster}}-0",
             "members": [{{string.Join(',', ordinals.Select(DescribeMember))}}]}
            """);
    }

    private string DescribeMember(int ordinal) => $$"""
        {"name": "{{Cluster}}-{{ordinal}}", "ordinal": {{ordinal}}, "id": "{{_random.NextInt64():x}}", "health": "Healthy",
         "role": "{{(ordinal == 0 ? "Leader" : "Follower")}}"}
        """;

    private Task CreateBackupAsync(int number)
    {
        var name = BackupName(number);
        var keys = _random.Next(1_000_000);
        var spec = $$"""{"clusterRef": {"name": "{{Cluster}}"}, "storeRef": {"name": "store"} }""";
        return CreateResourceAsync("RaftBackup", name, spec, $$"""
            {"phase": "Completed", "store": "store", "path": "{{@namespace}}/{{Cluster}}/c1/full/{{name}}", "completedAt": "{{Time}}",
             "position": {"clusterId": "c1", "term": 2, "logIndex": {{_random.Next()}}, "revision": {{_random.Next()}} },
             "content": {"keys": {{keys}}, "bytes": {{keys * 900}}, "storedBytes": {{keys * 200}} },
             "verification": {"result": "Verified", "at": "{{Time}}"} }
            """);
    }

    private Task CreatePodAsync(string name, string labels) => CreateWithStatusAsync(
        $"/api/v1/namespaces/{@namespace}/pods",
        name,
        $$"""{"metadata": {"name": "{{name}}", "labels": {{labels}} }, "spec": {"containers": [{"name": "main", "image": "none"}]} }""",
        """{"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}""");

    private Task CreateResourceAsync(string kind, string name, string spec, string status) => CreateWithStatusAsync(
        $"/apis/{ApiVersion}/namespaces/{@namespace}/{kind.ToLowerInvariant()}s",
        name,
        $$"""{"apiVersion": "{{ApiVersion}}", "kind": "{{kind}}", "metadata": {"name": "{{name}}"}, "spec": {{spec}} }""",
        status);

    private async Task CreateWithStatusAsync(string collection, string name, string manifest, string status)
    {
        await server.SendAsync(HttpMethod.Post, collection, manifest);
        await server.SendAsync(HttpMethod.Patch, $"{collection}/{name}/status", $$"""{"status": {{status}} }""");
    }
}
