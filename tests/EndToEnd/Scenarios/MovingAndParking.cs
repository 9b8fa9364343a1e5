// SPDX-License-Identifier: Apache-2.0

using static Raft.EndToEnd.Tests.VolumeMoves;

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Moves clusters to other volumes, and parks them.</summary>
public sealed class MovingAndParking(RunningCluster running) : IClassFixture<RunningCluster>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    private readonly RaftClusterUnderTest _cluster = running.Cluster;

    [Fact]
    public async Task Three_members_move_to_another_class_although_the_operator_is_killed()
    {
        await CreateOtherClassAsync(running.Environment);
        var outcome = await _cluster.UnderLoadAsync(
            "move 3 members to another class, and kill the operator",
            async _ =>
            {
                await SetClassAsync(_cluster, OtherClass);
                await Until.TrueAsync("a member has its new volume", Timeout, async () =>
                    (await ReadClaimsAsync(_cluster, "spec.storageClassName")).Count(name => name == OtherClass) >= 2);
                await running.Environment.Operator.KillAsync();
            },
            () => WaitUntilMovedAsync(_cluster, 3));
        outcome.LostNothing().FailedNoWrite();
        Assert.Equal([OtherClass, OtherClass, OtherClass], await ReadClaimsAsync(_cluster, "spec.storageClassName"));
    }

    [Fact]
    public async Task One_member_moves_to_another_class_and_leaves_a_volume_that_is_marked_for_deletion()
    {
        await CreateOtherClassAsync(running.Environment);
        var single = new RaftClusterUnderTest(running.Environment, "single");
        await single.CreateAsync(1);
        var outcome = await single.UnderLoadAsync(
            "move 1 member to another class", _ => SetClassAsync(single, OtherClass), () => WaitUntilMovedAsync(single, 1));
        outcome.LostNothing();
        Assert.Equal([OtherClass], await ReadClaimsAsync(single, "spec.storageClassName"));

        outcome = await single.UnderLoadAsync(
            "delete the only PVC, and request a restart",
            async _ =>
            {
                await single.KubectlAsync("delete", "pvc", "data-single-0", "--wait=false");
                await single.PatchAsync("""{"podLabels":{"a":"b"}}""");
            },
            () => WaitUntilMovedAsync(single, 1));
        outcome.LostNothing();
        Assert.Empty(await ReadClaimsAsync(single, "metadata.deletionTimestamp"));
        await single.DeleteAsync();
    }

    [Fact]
    public async Task A_class_that_does_not_exist_costs_no_member()
    {
        var (claims, previous) = (await ReadClaimsAsync(_cluster, "metadata.uid"), await _cluster.ResourceAsync());
        var outcome = await _cluster.UnderLoadAsync(
            "move to a class that does not exist, and revert",
            async _ =>
            {
                await SetClassAsync(_cluster, "missing");
                await WaitForAsync(_cluster, "Stalled", stalled => $"{stalled["message"]}".Contains("missing", StringComparison.Ordinal));
                await SetClassAsync(_cluster, (string?)previous["spec"]!["storage"]!["storageClassName"]);
            },
            () => WaitUntilMovedAsync(_cluster, 3));
        outcome.LostNothing().FailedNoWrite();
        Assert.Equal(claims, await ReadClaimsAsync(_cluster, "metadata.uid"));
    }

    [Fact]
    public async Task A_cluster_is_parked_and_woken()
    {
        var claims = await ReadClaimsAsync(_cluster, "metadata.uid");
        var outcome = await _cluster.UnderLoadAsync(
            "park and wake",
            async _ =>
            {
                await _cluster.PatchAsync("""{"hibernated":true}""");
                await WaitForAsync(_cluster, "Ready", ready => $"{ready["status"]} {ready["reason"]}" == "True Hibernated");
                Assert.Empty(await _cluster.Membership.PodsAsync());
                await _cluster.PatchAsync("""{"hibernated":false}""");
            },
            () => _cluster.WaitUntilStableAsync(3));
        outcome.LostNothing();
        Assert.Equal(claims, await ReadClaimsAsync(_cluster, "metadata.uid"));
    }
}
