// SPDX-License-Identifier: Apache-2.0

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Tests changes that trigger a rolling update, in which the leader is restarted last.</summary>
public sealed class Upgrading(RunningCluster running) : IClassFixture<RunningCluster>
{
    private const string MissingTag = "does-not-exist";
    private readonly RaftClusterUnderTest _cluster = running.Cluster;
    private readonly EndToEndEnvironment _environment = running.Environment;

    [Fact]
    [Trait("Duration", "quick")]
    public async Task An_upgrade_causes_one_leadership_change_and_no_failed_writes()
    {
        var outcome = await _cluster.UnderLoadAsync(
            "upgrade to another image tag",
            _ => UseVersionAsync(_environment.SecondTag),
            () => _cluster.WaitUntilStableAsync(3, _environment.SecondTag));
        outcome.LostNothing().FailedNoWrite().ChangedLeaderAtMost(1);
        await BackToFirstVersionAsync();
    }

    [Fact]
    public async Task Changing_a_server_option_causes_one_leadership_change_and_no_failed_writes()
    {
        var snapshotCount = 5000 + Random.Shared.Next(1000);
        var outcome = await _cluster.UnderLoadAsync(
            "change a server option",
            _ => _cluster.PatchAsync($$"""{"serverOptions": {"snapshotCount": {{snapshotCount}} } }"""),
            () => _cluster.WaitUntilStableAsync(3));
        outcome.LostNothing().FailedNoWrite().ChangedLeaderAtMost(1);
        var pods = await _cluster.Membership.PodsAsync();
        Assert.All(pods, pod => Assert.Contains(
            pod.Spec.Containers[0].Args, argument => argument.Contains($"snapshot-count={snapshotCount}", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Kubectl_rollout_restart_replaces_every_pod_without_failed_writes()
    {
        var before = await PodIdsAsync();
        var outcome = await _cluster.UnderLoadAsync(
            "kubectl rollout restart",
            async _ =>
            {
                await _cluster.KubectlAsync("rollout", "restart", $"statefulset/{_cluster.Name}");
                await Until.NoProblemAsync("new pods", TimeSpan.FromMinutes(4), async _ =>
                    (await PodIdsAsync()).Intersect(before).ToList() is { Count: > 0 } remaining ? $"{remaining.Count} pods remain" : null);
            },
            () => _cluster.WaitUntilStableAsync(3));
        outcome.LostNothing().FailedNoWrite().ChangedLeaderAtMost(1);
    }

    [Fact]
    public async Task An_invalid_image_affects_one_pod_and_can_be_corrected()
    {
        var outcome = await _cluster.UnderLoadAsync(
            "upgrade to an invalid image, then correct it",
            async client =>
            {
                await UseVersionAsync(MissingTag);
                await Until.NoProblemAsync("the operator's report of the invalid image", TimeSpan.FromMinutes(2), async _ =>
                {
                    var degraded = RaftClusterUnderTest.Condition(await _cluster.ResourceAsync(), "Degraded");
                    return (string?)degraded?["status"] == "True" && await CountInvalidPodsAsync() == 1
                        ? null
                        : $"{degraded?.ToJsonString()}";
                });
                await client.WaitForWritesAsync(500, TimeSpan.FromMinutes(1));
                Assert.Equal(1, await CountInvalidPodsAsync());
                await UseVersionAsync(_environment.FirstTag);
            },
            () => _cluster.WaitUntilStableAsync(3));
        outcome.LostNothing().FailedNoWrite().ChangedLeaderAtMost(1);
    }

    [Fact]
    public async Task An_upgrade_continues_after_the_operator_is_killed()
    {
        var outcome = await _cluster.UnderLoadAsync(
            "kill the operator while upgrading",
            async _ =>
            {
                await UseVersionAsync(_environment.SecondTag);
                await _environment.Operator.KillWhileAsync(
                    _cluster.WaitUntilStableAsync(3, _environment.SecondTag), times: 3, TimeSpan.FromSeconds(5));
            },
            () => _cluster.WaitUntilStableAsync(3, _environment.SecondTag));
        outcome.LostNothing().FailedNoWrite().ChangedLeaderAtMost(1);
        await BackToFirstVersionAsync();
    }

    private async Task<List<string>> PodIdsAsync() => [.. (await _cluster.Membership.PodsAsync()).Select(pod => pod.Metadata.Uid)];

    private Task UseVersionAsync(string tag) => _cluster.PatchAsync($$"""{"version":"{{tag}}"}""");

    private async Task BackToFirstVersionAsync()
    {
        await UseVersionAsync(_environment.FirstTag);
        await _cluster.WaitUntilStableAsync(3);
    }

    private async Task<int> CountInvalidPodsAsync() => (await _cluster.Membership.PodsAsync())
        .Count(pod => pod.Spec.Containers[0].Image.EndsWith(MissingTag, StringComparison.Ordinal));
}
