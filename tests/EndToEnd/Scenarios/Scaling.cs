// SPDX-License-Identifier: Apache-2.0

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Scales a cluster out and in, including to sizes that cannot tolerate a failure.</summary>
public sealed class Scaling(RunningCluster running) : IClassFixture<RunningCluster>
{
    [Fact]
    [Trait("Duration", "quick")]
    public async Task Scaling_out_and_in_does_not_lose_writes()
    {
        var size = 3;
        foreach (var next in (int[])[5, 3, 1, 3])
        {
            var outcome = await running.Cluster.UnderLoadAsync(
                $"scale {size} -> {next}",
                _ => running.Cluster.ScaleAsync(next),
                () => running.Cluster.WaitUntilStableAsync(next));
            outcome.LostNothing().FailedNoWrite().ChangedLeaderAtMost(1);
            size = next;
        }
    }

    [Fact]
    public async Task Scaling_continues_after_the_operator_is_killed()
    {
        var outcome = await running.Cluster.UnderLoadAsync(
            "kill the operator while scaling 3 -> 5 -> 3",
            async _ =>
            {
                await running.Cluster.ScaleAsync(5);
                await running.Environment.Operator.KillWhileAsync(
                    running.Cluster.WaitUntilStableAsync(5), times: 2, TimeSpan.FromSeconds(6));
                await running.Cluster.ScaleAsync(3);
                await running.Environment.Operator.KillWhileAsync(
                    running.Cluster.WaitUntilStableAsync(3), times: 2, TimeSpan.FromSeconds(3));
            },
            () => running.Cluster.WaitUntilStableAsync(3));
        outcome.LostNothing().FailedNoWrite();
    }
}
