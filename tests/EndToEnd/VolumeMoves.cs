// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;

namespace Raft.EndToEnd.Tests;

/// <summary>The steps that scenarios with moves share.</summary>
internal static class VolumeMoves
{
    public const string OtherClass = "raft-e2e-other";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    public static Task SetClassAsync(RaftClusterUnderTest cluster, string? name) =>
        cluster.PatchAsync(new JsonObject { ["storage"] = new JsonObject { ["storageClassName"] = name } }.ToJsonString());

    public static async Task<string[]> ReadClaimsAsync(RaftClusterUnderTest cluster, string field) =>
        (await cluster.KubectlAsync("get", "pvc", "--selector", $"raft.io/cluster={cluster.Name}", "-o", $"jsonpath={{.items[*].{field}}}"))
        .Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    public static Task WaitForAsync(RaftClusterUnderTest cluster, string type, Func<JsonNode, bool> holds) =>
        Until.NoProblemAsync($"the condition {type}", Timeout, async _ =>
        {
            var resource = await cluster.ResourceAsync();
            return RaftClusterUnderTest.Condition(resource, type) is { } condition && holds(condition)
                && (long?)condition["observedGeneration"] == (long?)resource["metadata"]!["generation"]
                    ? null
                    : $"{RaftClusterUnderTest.Condition(resource, "Progressing")?["message"]}";
        });

    public static async Task WaitUntilMovedAsync(RaftClusterUnderTest cluster, int replicas)
    {
        await WaitForAsync(cluster, "Ready", ready => (string?)ready["status"] == "True");
        await cluster.WaitUntilStableAsync(replicas);
        await Until.TrueAsync("the temporary PVC is gone", Timeout, async () =>
            (await ReadClaimsAsync(cluster, "metadata.uid")).Length == replicas);
    }

    public static async Task CreateOtherClassAsync(EndToEndEnvironment environment)
    {
        var copy = await environment.Kubernetes.GetJsonAsync("storageclass", "standard");
        copy["metadata"] = new JsonObject { ["name"] = OtherClass };
        await environment.Kubernetes.ApplyAsync(copy.ToJsonString());
    }
}
