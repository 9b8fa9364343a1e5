// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Protocol.Etcd;
using static Raft.Server.Tests.Guarantees.MemberCalls;

namespace Raft.Server.Tests.Guarantees;

public sealed class LeaseLifetimeTests
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task A_lease_lasts_its_full_TTL_when_an_earlier_leader_is_elected_again_and_then_ends_on_all_members()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        var first = await cluster.WaitForLeaderAsync();
        var second = cluster.Members.First(member => member != first);
        var client = new MemberCalls(cluster, first);
        var lease = (await client.Leases.LeaseGrantAsync(new() { TTL = (long)Ttl.TotalSeconds })).ID;
        var revision = (await client.Kv.PutAsync(new() { Key = Bytes("leased"), Lease = lease })).Header.Revision;

        // The deadline that the first leader remembers passes while the second one renews the lease.
        await ElectAsync(cluster, second);
        var sinceElection = Stopwatch.StartNew();
        var sinceRenewal = await RenewUntilAsync(client, lease, () => sinceElection.Elapsed > Ttl);
        await ElectAsync(cluster, first);

        await Task.WhenAll(OfAll(cluster).Select(async member =>
        {
            var change = Assert.Single((await member.WatchAllAsync(revision + 1).FirstAsync()).Events);
            Assert.InRange(sinceRenewal.Elapsed, Ttl, TimeSpan.MaxValue);
            Assert.Equal(Event.Types.EventType.Delete, change.Type);
        }));
    }

    [Fact]
    public async Task All_keys_of_an_expired_lease_disappear_in_one_revision()
    {
        const int Keys = 5_000;
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var client = OfAll(cluster)[0];
        var lease = (await client.Leases.LeaseGrantAsync(new() { TTL = (long)Ttl.TotalSeconds })).ID;
        var filling = new BulkClient(client.Channel).FillAsync("leased/", Keys, valueBytes: 10, lease);
        await RenewUntilAsync(client, lease, () => filling.IsCompleted);
        var filled = await filling;

        var changes = await client.WatchAllAsync(filled + 1).SelectMany(response => response.Events).Take(Keys).ToListAsync();

        Assert.All(changes, change => Assert.Equal(Event.Types.EventType.Delete, change.Type));
        Assert.Equal([filled + 1], changes.Select(change => change.Kv.ModRevision).Distinct());
    }

    /// <returns>A clock that has started when the last renewal was sent.</returns>
    private static async Task<Stopwatch> RenewUntilAsync(MemberCalls client, long lease, Func<bool> isOver)
    {
        var sinceRenewal = new Stopwatch();
        await Until.TrueAsync("the renewals may end", async () =>
        {
            sinceRenewal.Restart();
            Assert.Equal((long)Ttl.TotalSeconds, await client.RenewAsync(lease));
            return isOver();
        });
        return sinceRenewal;
    }

    private static async Task ElectAsync(LocalCluster cluster, LocalMember member)
    {
        var id = (await new Maintenance.MaintenanceClient(cluster.GetChannel(member)).StatusAsync(new())).Header.MemberId;
        await LocalCluster.WaitUntilAsync($"{member.Name} leads", member, async () =>
        {
            var leader = await cluster.WaitForLeaderAsync();
            if (leader != member)
                await new Maintenance.MaintenanceClient(cluster.GetChannel(leader)).MoveLeaderAsync(new() { TargetID = id });
            return leader == member;
        });
    }
}
