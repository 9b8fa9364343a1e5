// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Testbed;
using static Raft.Robustness.Tests.Guarantees.FaultyCluster;

namespace Raft.Robustness.Tests.Guarantees;

[Trait("Needs", "programs")]
[Collection(Collection)]
public sealed class IsolatedLeaseTests
{
    private const int TtlSeconds = 8;

    [Fact]
    public async Task A_leader_that_is_cut_off_neither_renews_a_lease_nor_lets_it_expire()
    {
        await using var cluster = await StartAsync();
        var (leader, other) = (cluster.Leader, cluster.Followers[0]);
        var lease = (await leader.Leases.LeaseGrantAsync(new() { TTL = TtlSeconds })).ID;
        await RepeatAsync(() => PutAsync(leader, "leased", lease));
        var get = new RangeRequest { Key = Bytes("leased") };

        await cluster.IsolateAsync(leader);
        var isolated = Stopwatch.StartNew();
        await Assert.ThrowsAsync<RpcException>(() => RenewAsync(leader, lease));
        await Until.TrueAsync("the former leader's deadline has passed", async () =>
        {
            Assert.Equal(TtlSeconds, await RepeatAsync(() => RenewAsync(other, lease)));
            return isolated.Elapsed.TotalSeconds > TtlSeconds + 1;
        });

        Assert.Single((await leader.KeyValue.RangeAsync(new(get) { Serializable = true })).Kvs);
        Assert.Single((await other.KeyValue.RangeAsync(get)).Kvs);
    }

    /// <returns>The new TTL.</returns>
    private static async Task<long> RenewAsync(TestbedMember member, long lease)
    {
        using var call = member.Leases.LeaseKeepAlive(deadline: Soon());
        await call.RequestStream.WriteAsync(new() { ID = lease });
        return (await call.ResponseStream.ReadAllAsync().FirstAsync()).TTL;
    }
}
