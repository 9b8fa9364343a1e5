// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using static Raft.Robustness.Tests.Guarantees.FaultyCluster;

namespace Raft.Robustness.Tests.Guarantees;

[Trait("Needs", "programs")]
[Collection(Collection)]
public sealed class DurableWriteTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_write_is_not_acknowledged_while_only_one_disk_syncs(bool isOfLeader)
    {
        await using var cluster = await StartAsync();
        var working = isOfLeader ? cluster.Leader : cluster.Followers[0];
        foreach (var member in cluster.Members.Except([working]))
            member.Shim.SyncDelay = TimeSpan.FromHours(1);

        await Assert.ThrowsAsync<RpcException>(() => PutAsync(working, "key"));

        await cluster.HealAsync();
        await RepeatAsync(() => PutAsync(working, "key"));
    }

    [Fact]
    public async Task Acknowledged_writes_survive_a_power_failure_of_all_members()
    {
        await using var cluster = await StartAsync();
        cluster.RequirePowerFailures();

        var acknowledged = await WriteDuringAsync(cluster.Leader, () => Faults.PowerFailures.CutAsync(cluster.Members));
        foreach (var member in cluster.Members)
            member.Restart();

        foreach (var member in cluster.Members)
            await AssertKeptAsync(member, acknowledged);
    }

    [Fact]
    public async Task Two_members_keep_all_acknowledged_writes_when_the_leader_loses_its_network_and_its_disk()
    {
        await using var cluster = await StartAsync();

        var acknowledged = await WriteDuringAsync(cluster.Leader, async () =>
        {
            await cluster.IsolateAsync(cluster.Leader);
            await RepeatAsync(() => PutAsync(cluster.Followers[0], "elected"));
            await cluster.Leader.KillAsync();
            cluster.Leader.Disk.Wipe();
        });

        foreach (var member in cluster.Followers)
            await AssertKeptAsync(member, acknowledged);
    }

    [Fact]
    public async Task One_of_two_failed_members_brings_back_the_writes_that_the_third_has_missed()
    {
        await using var cluster = await StartAsync();
        cluster.RequirePowerFailures();
        var (returning, behind) = (cluster.Followers[0], cluster.Followers[1]);
        await behind.KillAsync();

        var acknowledged = await WriteDuringAsync(cluster.Leader, () => Faults.PowerFailures.CutAsync([cluster.Leader, returning]));
        behind.Restart();
        returning.Restart();

        await AssertKeptAsync(behind, acknowledged);
    }
}
