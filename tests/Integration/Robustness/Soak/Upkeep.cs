// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Soak;

/// <summary>The work of administrators and the operator: compactions, backups, handovers, new users and new members.</summary>
internal sealed class Upkeep(TestbedCluster cluster, TestbedMember steady, SoakCounts counts)
{
    private static ActiveTimeout Timeout => ActiveTimeout.OfSeconds(120);

    /// <summary>Keeps the history of one interval, which gives a watcher that long to resume.</summary>
    public Task CompactAsync(CancellationToken stop)
    {
        long previous = 0;
        return counts.RepeatAsync(
            TimeSpan.FromSeconds(15),
            async () =>
            {
                var revision = previous;
                previous = (await steady.Maintenance.StatusAsync(new(), deadline: SoakCounts.Deadline)).Header.Revision;
                if (revision == 0)
                    return;
                await steady.KeyValue.CompactAsync(new() { Revision = revision }, deadline: SoakCounts.Deadline);
                counts.Add("compactions");
            },
            stop);
    }

    public async Task RunOnceAsync(int cycle)
    {
        await cluster.CallAnyMemberAsync(Timeout, async _ =>
        {
            using var backup = steady.Maintenance.Snapshot(new(), deadline: DateTime.UtcNow.AddMinutes(1));
            await backup.ResponseStream.ReadAllAsync().CountAsync();
        });
        counts.Add("backups");

        await cluster.CallAnyMemberAsync(Timeout, async member =>
        {
            var name = $"temporary-{Guid.NewGuid()}";
            await member.Auth.UserAddAsync(new() { Name = name, Password = name }, deadline: SoakCounts.Deadline);
            await member.Auth.UserDeleteAsync(new() { Name = name }, deadline: SoakCounts.Deadline);
        });
        counts.Add("users");

        // The steady member leads while it sends the snapshot in every other cycle.
        await HandOverAsync(cycle % 2 == 0 ? steady : cluster.Members.Last(member => member != steady));
        var oldest = cluster.Members.First(member => member != steady);
        await cluster.AddAsync(cluster.Spare, Timeout);
        await cluster.RemoveAsync(oldest, Timeout);
        counts.Add("replaced members");
    }

    private async Task HandOverAsync(TestbedMember successor)
    {
        await cluster.CallAnyMemberAsync(Timeout, async member =>
        {
            var id = (await successor.Maintenance.StatusAsync(new(), deadline: SoakCounts.Deadline)).Header.MemberId;
            await member.Maintenance.MoveLeaderAsync(new() { TargetID = id }, deadline: SoakCounts.Deadline);
        });
        counts.Add("handovers");
    }
}
