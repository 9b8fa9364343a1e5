// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using static Raft.Server.Tests.Guarantees.MemberCalls;
using Locking = Raft.Protocol.Etcd.Locks.Lock;

namespace Raft.Server.Tests.Guarantees;

public sealed class RefusedWaiterTests
{
    [Theory]
    [InlineData("Lock")]
    [InlineData("Campaign")]
    public async Task A_waiter_that_a_limit_refuses_gets_Unavailable_and_keeps_its_place(string method)
    {
        // Each waiter needs two watchers, so the second waiter exceeds the limit.
        await using var cluster = await LocalCluster.StartAsync(size: 1, "--max-watchers=3");
        var client = OfAll(cluster)[0];
        foreach (var lease in (long[])[1, 2, 3])
            await client.Leases.LeaseGrantAsync(new() { ID = lease, TTL = 600 });
        await WaitAsync(lease: 1);

        Task<ByteString>[] waiters = [WaitAsync(lease: 2), WaitAsync(lease: 3)];
        var refused = await Task.WhenAny(waiters);
        var error = await Assert.ThrowsAsync<RpcException>(() => refused);

        Assert.Equal(StatusCode.Unavailable, error.StatusCode);
        await Until.TrueAsync("all three keys are in the queue", async () => (await client.ListAllAsync()).Count == 3);
        var own = refused == waiters[0] ? 2 : 3;
        var place = (await client.ListAllAsync()).Kvs.Single(pair => pair.Lease == own);
        foreach (var lease in ((long[])[1, 2, 3]).Except([own]))
            await client.Leases.LeaseRevokeAsync(new() { ID = lease });
        Assert.Equal(place.Key, await WaitAsync(own));
        Assert.Equal(place.CreateRevision, Assert.Single((await client.ListAllAsync()).Kvs).CreateRevision);

        async Task<ByteString> WaitAsync(long lease)
        {
            var options = new CallOptions(deadline: DateTime.UtcNow.AddMinutes(1));
            if (method == "Lock")
                return (await new Locking.LockClient(client.Channel).LockAsync(new() { Name = Bytes("q"), Lease = lease }, options)).Key;
            var request = new CampaignRequest { Name = Bytes("q"), Lease = lease };
            return (await new Election.ElectionClient(client.Channel).CampaignAsync(request, options)).Leader.Key;
        }
    }

    [Fact]
    public async Task A_refusal_before_the_queue_keeps_the_code_of_etcd()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var client = OfAll(cluster)[0];
        await client.Leases.LeaseGrantAsync(new() { ID = 1, TTL = 600 });
        await new Maintenance.MaintenanceClient(client.Channel).AlarmAsync(
            new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 1 });

        var error = await Assert.ThrowsAsync<RpcException>(
            () => new Locking.LockClient(client.Channel).LockAsync(new() { Name = Bytes("q"), Lease = 1 }).ResponseAsync);

        Assert.Equal((StatusCode.Unknown, "etcdserver: mvcc: database space exceeded"), (error.StatusCode, error.Status.Detail));
        Assert.Empty((await client.ListAllAsync()).Kvs);
    }
}
