// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Backups;

/// <summary>A resource of the raft.io group in the test namespace.</summary>
internal sealed class CustomResource(KubernetesAccess kubernetes, string kind, string name)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(4);

    private const string Namespace = EndToEndEnvironment.Namespace;

    public string Name => name;

    /// <param name="spec">The fields of the spec in YAML flow style, without the outer braces.</param>
    public Task ApplyAsync(string spec) => kubernetes.ApplyAsync(
        $$"""
        apiVersion: raft.io/v1alpha1
        kind: {{kind}}
        metadata: {name: {{name}}, namespace: {{Namespace}}}
        spec: { {{spec}} }
        """);

    public Task AnnotateAsync(string annotation) =>
        kubernetes.KubectlAsync("annotate", "--namespace", Namespace, "--overwrite", kind, name, annotation);

    public Task<JsonNode> GetStatusAsync() => WaitAsync("a status", _ => true);

    /// <summary>Returns the first status that describes the current spec and satisfies the predicate.</summary>
    public async Task<JsonNode> WaitAsync(string description, Func<JsonNode, bool> predicate, TimeSpan? timeout = null)
    {
        JsonNode? status = null;
        await Until.NoProblemAsync($"{kind} {name} with {description}", timeout ?? Timeout, async cancellationToken =>
        {
            var resource = JsonObject.Create((JsonElement)await kubernetes.Client.CustomObjects.GetNamespacedCustomObjectAsync(
                "raft.io", "v1alpha1", Namespace, $"{kind.ToLowerInvariant()}s", name, cancellationToken))!;
            status = resource["status"];
            var isCurrent = (long?)status?["observedGeneration"] == (long)resource["metadata"]!["generation"]!;
            return isCurrent && predicate(status!) ? null : $"its status is {status?.ToJsonString()}";
        });
        return status!;
    }

    /// <summary>Waits for a condition and returns the status.</summary>
    public Task<JsonNode> WaitForConditionAsync(string type, string value = "True", string? reason = null, string message = "") =>
        WaitAsync($"{type}={value} {reason} {message}", status =>
            RaftClusterUnderTest.Condition(status.Root, type) is { } condition
            && (string?)condition["status"] == value
            && (reason is null || (string?)condition["reason"] == reason)
            && $"{condition["message"]}".Contains(message, StringComparison.Ordinal));

    public async Task WaitForEventAsync(string reason)
    {
        var selector = $"involvedObject.uid={(await GetStatusAsync()).Root["metadata"]!["uid"]},reason={reason}";
        await Until.TrueAsync($"{kind} {name} has the event {reason}", Timeout, async () =>
            (await kubernetes.Client.CoreV1.ListNamespacedEventAsync(Namespace, fieldSelector: selector)).Items.Count > 0);
    }
}
