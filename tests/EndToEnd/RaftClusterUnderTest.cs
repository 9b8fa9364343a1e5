// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using Raft.EndToEnd.Tests.Environment;
using Raft.EndToEnd.Tests.Workload;

namespace Raft.EndToEnd.Tests;

/// <summary>A RaftCluster that tests create, change and delete with kubectl while a client uses it.</summary>
internal sealed class RaftClusterUnderTest(EndToEndEnvironment environment, string name)
{
    /// <summary>The server's default election timeout. Tests express time limits as multiples of this value.</summary>
    public static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(1);

    private const string Namespace = EndToEndEnvironment.Namespace;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(4);

    // Shared by all clusters, so that writes to a restored cluster never overwrite restored keys.
    private static int _runs;

    private readonly KubernetesAccess _kubernetes = environment.Kubernetes;
    private readonly ConcurrentDictionary<string, string> _acknowledged = new();

    public string Name => name;

    public MemberPods Membership { get; } = new(environment.Kubernetes, Namespace, name);

    /// <summary>All acknowledged writes with their values.</summary>
    public IReadOnlyDictionary<string, string> Acknowledged => _acknowledged;

    /// <summary>Creates the cluster and waits until it is available. Then verifies its members.</summary>
    public async Task CreateAsync(int replicas, string? version = null)
    {
        try
        {
            await _kubernetes.ApplyAsync(Manifest(replicas, version));
            await KubectlAsync("wait", "--for=condition=Available", $"raftcluster/{name}", "--timeout=240s");
            await WaitUntilStableAsync(replicas, version);
        }
        catch (Exception exception)
        {
            var diagnostics = new Diagnostics(environment);
            await diagnostics.WriteReportAsync($"creating {name}", exception);
            throw new InvalidOperationException($"failed to create {name}: {await diagnostics.SummarizeAsync(name)}", exception);
        }
    }

    public string Manifest(int replicas, string? version = null) =>
        $$"""
        apiVersion: raft.io/v1alpha1
        kind: RaftCluster
        metadata:
          name: {{name}}
          namespace: {{Namespace}}
        spec:
          replicas: {{replicas}}
          image: {{environment.Registry}}/raft-datastore
          version: {{version ?? environment.FirstTag}}
          storage:
            size: 1Gi
            retention: {whenScaled: Delete, whenDeleted: Delete}
          resources:
            requests: {cpu: 10m, memory: 64Mi}
        """;

    public Task<string> KubectlAsync(params string[] arguments) => _kubernetes.KubectlAsync(["--namespace", Namespace, .. arguments]);

    public Task<string> PluginAsync(string command, params string[] arguments) =>
        _kubernetes.KubectlAsync(["raft", command, name, "--namespace", Namespace, .. arguments]);

    public Task ScaleAsync(int replicas) => KubectlAsync("scale", "raftcluster", name, $"--replicas={replicas}");

    public Task PatchAsync(string spec) => KubectlAsync("patch", "raftcluster", name, "--type=merge", "--patch", $$"""{"spec":{{spec}}}""");

    public async Task<JsonNode> ResourceAsync() =>
        JsonObject.Create((JsonElement)await _kubernetes.Client.CustomObjects.GetNamespacedCustomObjectAsync(
            "raft.io", "v1alpha1", Namespace, "raftclusters", name))!;

    /// <summary>Runs the command of an action in the status, as a user would.</summary>
    public async Task TakeActionAsync(string kind)
    {
        var actions = (await ResourceAsync())["status"]!["actions"]!.AsArray();
        await Command.RunAsync("bash", ["-euc", (string)actions.Single(action => (string?)action!["kind"] == kind)!["command"]!]);
    }

    public static JsonNode? Condition(JsonNode resource, string type) =>
        resource["status"]?["conditions"]?.AsArray().FirstOrDefault(condition => (string?)condition!["type"] == type);

    /// <summary>
    /// Waits until both the operator and every member report that the cluster matches its spec: the expected number of voters, no learners,
    /// a single leader, and ready pods at the latest revision.
    /// </summary>
    public Task WaitUntilStableAsync(int replicas, string? version = null) =>
        Until.NoProblemAsync($"{name} with {replicas} members", Timeout, async stop =>
            GetOperatorProblem(await ResourceAsync(), version ?? environment.FirstTag) ?? await Membership.GetProblemAsync(replicas, stop));

    /// <summary>
    /// Runs a client while <paramref name="action"/> and <paramref name="waitUntilStable"/> run. Then compares the data of every member
    /// with the acknowledged writes, and adds the result to the results table.
    /// </summary>
    public async Task<ScenarioOutcome> UnderLoadAsync(string scenario, Func<WritingClient, Task> action, Func<Task> waitUntilStable)
    {
        try
        {
            await using var watch = new LeadershipWatch(Membership.Reachable);
            await using var client = new WritingClient($"{Interlocked.Increment(ref _runs):D2}", Membership.Reachable, _acknowledged);
            await client.WaitForWritesAsync(50, Timeout);
            client.Record.Restart();
            await action(client);
            await waitUntilStable();
            await client.WaitForWritesAsync(100, Timeout);
            var record = await client.StopAsync();
            var row = await CompareAsync(scenario, record, await watch.StopAsync());
            environment.Table.Add(row);
            return row;
        }
        catch (Exception exception)
        {
            await new Diagnostics(environment).WriteReportAsync(scenario, exception);
            throw;
        }
    }

    /// <summary>Deletes the cluster and waits until all its objects are deleted, including the volumes.</summary>
    public async Task DeleteAsync()
    {
        await KubectlAsync("delete", "raftcluster", name, "--ignore-not-found", "--timeout=180s");
        await Until.NoProblemAsync($"the deletion of {name}", Timeout, async _ =>
        {
            var remaining = await KubectlAsync(
                "get", "pods,pvc,statefulsets,services,secrets", "--selector", $"raft.io/cluster={name}", "-o", "name");
            return remaining.Trim().Length == 0 ? null : $"{remaining.Trim().ReplaceLineEndings(", ")} remain";
        });
        Membership.Reset();
        _acknowledged.Clear();
    }

    public async Task DeleteWithRetainedVolumesAsync()
    {
        await KubectlAsync("delete", "raftcluster", name, "--ignore-not-found", "--timeout=180s");
        await KubectlAsync("delete", "pvc", "--selector", $"raft.io/cluster={name}", "--wait=false");
        await KubectlAsync("delete", "secret", $"{name}-freeze-record", "--ignore-not-found");
        await DeleteAsync();
    }

    /// <summary>Deletes pods one by one until each node runs a member. Pods do not move back to a drained node automatically.</summary>
    public async Task DistributeMembersAsync()
    {
        for (var attempt = 0; attempt < 5; attempt++)
        {
            var pods = await Membership.PodsAsync();
            if (pods.GroupBy(pod => pod.Spec.NodeName).FirstOrDefault(node => node.Count() > 1) is not { } crowded)
                return;
            await KubectlAsync("delete", "pod", crowded.Last().Metadata.Name);
            await WaitUntilStableAsync(3);
        }

        Assert.Fail("several members remain on the same node");
    }

    /// <summary>Replaces the writes that the cluster must contain, for example with those of a restored backup.</summary>
    public void Expect(IReadOnlyDictionary<string, string> writes)
    {
        _acknowledged.Clear();
        foreach (var (key, value) in writes)
            _acknowledged[key] = value;
    }

    private async Task<ScenarioOutcome> CompareAsync(string scenario, WriteRecord record, int leadershipChanges)
    {
        var members = Membership.Reachable();
        var (lost, examples) = await Verification.CompareAsync(members, _acknowledged, record.LastRevision);
        var difference = await Verification.HashDifferenceAsync(members, record.LastRevision);
        return new ScenarioOutcome
        {
            Scenario = scenario,
            Members = members.Count,
            LeadershipChanges = leadershipChanges,
            LongestGap = record.LongestGap,
            FailedRequests = record.FailedRequests,
            FailedWrites = record.FailedWrites,
            Acknowledged = record.Acknowledged,
            Lost = lost,
            Duration = record.Duration,
            Inconsistencies = [.. examples, .. record.Inconsistencies, .. difference is null ? Array.Empty<string>() : [difference]],
            Failures = record.Failures,
        };
    }

    private static string? GetOperatorProblem(JsonNode resource, string version)
    {
        var generation = (long?)resource["metadata"]!["generation"];
        var status = resource["status"];
        if ((long?)status?["observedGeneration"] != generation)
            return $"the operator has not observed generation {generation}";
        if ((string?)Condition(resource, "Available")?["status"] != "True")
            return string.Create(CultureInfo.InvariantCulture, $"not available: {Condition(resource, "Available")?.ToJsonString()}");
        if ((string?)Condition(resource, "Progressing")?["status"] != "False")
            return $"still progressing: {Condition(resource, "Progressing")?["message"]}";
        return (string?)status!["currentVersion"] == version ? null : $"the version is still {status["currentVersion"]}";
    }
}
