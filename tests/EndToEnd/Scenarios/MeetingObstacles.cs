// SPDX-License-Identifier: Apache-2.0

using Raft.EndToEnd.Tests.Backups;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Policies and settings that keep the operator from reaching the spec.</summary>
public sealed class MeetingObstacles(EndToEndEnvironment environment) : IAsyncDisposable
{
    private readonly RaftClusterUnderTest _cluster = new(environment, "hindered");
    private readonly CustomResource _resource = new(environment.Kubernetes, "RaftCluster", "hindered");

    public async ValueTask DisposeAsync() => await _cluster.DeleteAsync();

    [Fact]
    public async Task A_webhook_that_changes_the_resources_blocks_neither_scaling_nor_an_upgrade()
    {
        await using var webhook = await MutatingWebhook.StartAsync(
            environment.Kubernetes, _cluster.Name,
            """[{"op": "add", "path": "/spec/template/spec/containers/0/resources/requests/cpu", "value": "20m"}]""");
        await _cluster.CreateAsync(1);
        await _resource.WaitForConditionAsync("StepFailing", reason: "NoEffect", message: "StatefulSet hindered");

        var outcome = await _cluster.UnderLoadAsync(
            "scale and upgrade with a mutating webhook",
            _ => _cluster.PatchAsync($$"""{"replicas": 3, "version": "{{environment.SecondTag}}"}"""),
            () => _cluster.WaitUntilStableAsync(3, environment.SecondTag));

        outcome.LostNothing().FailedNoWrite();
    }

    [Fact]
    public async Task A_memory_limit_that_is_too_small_is_named_and_can_be_corrected()
    {
        await _cluster.CreateAsync(1);
        await WriteAsync("write, before a small memory limit");

        await _cluster.PatchAsync("""{"resources": {"requests": {"memory": "12Mi"}, "limits": {"memory": "12Mi"}}}""");
        await _resource.WaitForConditionAsync("Degraded", message: "memory");
        Assert.Null((await _resource.WaitForConditionAsync("QuorumLost", "False", "PodTrouble"))["recovery"]);

        await _cluster.PatchAsync("""{"resources": {"requests": {"cpu": 0.01}, "limits": {"cpu": 1, "memory": 268435456}}}""");
        await WriteAsync("correct a small memory limit");
    }

    [Fact]
    public async Task A_pod_that_Kubernetes_rejects_and_a_missing_operator_user_are_named()
    {
        await environment.Kubernetes.ApplyAsync($"{_cluster.Manifest(1)}\n  priorityClassName: missing");
        await _resource.WaitForConditionAsync("Progressing", message: "no PriorityClass with name missing");
        await _cluster.CreateAsync(1);

        await (await _cluster.Membership.LeaderAsync()).EnableAuthenticationAsync("root");
        await _resource.AnnotateAsync("example.com/reconcile=now");

        await _resource.WaitForConditionAsync("QuorumLost", "Unknown", "OperatorNotAuthorized", "grant-role");
    }

    private async Task WriteAsync(string scenario) =>
        (await _cluster.UnderLoadAsync(scenario, _ => Task.CompletedTask, () => _cluster.WaitUntilStableAsync(1))).LostNothing();
}
