// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Server.Tests.Fixtures.BulkClient;

namespace Raft.Server.Tests.Limits;

/// <summary>Verifies that everyday writes work on large and long-used stores.</summary>
public sealed class LargeWriteTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Deletes_large_prefixes_and_leases_in_one_revision()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var leader = await cluster.WaitForLeaderAsync();
        var client = new BulkClient(cluster.GetChannel(cluster.Members.First(member => member != leader)));

        foreach (var (keys, bytes) in new[] { (6_000, 1024), (30_000, 10), (7, 1 << 20), (3, 1) })
        {
            var revision = await client.FillAsync("a/", keys, bytes);
            var response = await client.DeleteAsync("a/");
            Assert.Equal((keys, revision + 1), (response.Deleted, response.Header.Revision));
        }

        var lease = await client.GrantAsync();
        Assert.Equal(await client.FillAsync("a/", 10_000, 1024, lease) + 1, await client.RevokeAsync(lease));
        Assert.Equal(0, await client.CountAsync("a/"));
        Assert.Equal(await client.FillAsync("b/", 128, 65_536) + 1, await client.FillAsync("b/", 128, 1));
    }

    [Fact]
    public async Task All_waiters_get_a_lock_that_many_clients_have_held()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var channel = cluster.GetChannel(cluster.Members[0]);
        var (client, locks) = (new BulkClient(channel), new Protocol.Etcd.Locks.Lock.LockClient(channel));
        await client.FillAsync("lock/", 21_000, 0);
        await client.DeleteAsync("lock/");

        var keys = await Task.WhenAll(Enumerable.Range(0, 30).Select(async _ =>
        {
            var lease = await client.GrantAsync();
            var held = await locks.LockAsync(new() { Name = Bytes("lock"), Lease = lease }, cancellationToken: Stop);
            await client.RevokeAsync(lease);
            return held.Key;
        }));

        Assert.Equal(30, keys.Distinct().Count());
    }

    [Fact]
    public async Task A_retry_gets_its_stored_response_after_the_range_has_outgrown_the_memory_bound()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--memory-limit=128Mi");
        var channel = cluster.GetChannel(cluster.Members[0]);
        var client = new BulkClient(channel);
        var session = (await new Sessions.SessionsClient(channel).OpenAsync(new(), cancellationToken: Stop)).Session;
        await client.FillAsync("a/", 3, 1);
        var first = await client.DeleteAsync("a/", Stamp(1));
        await client.FillAsync("a/", 12_000, 500);

        Assert.Equal(first, await client.DeleteAsync("a/", Stamp(1)));
        var error = await Assert.ThrowsAsync<RpcException>(() => client.DeleteAsync("a/", Stamp(2)));
        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
        Assert.Equal(12_000, await client.CountAsync("a/"));

        Metadata Stamp(int sequence) => new() { { "raft-session", $"{session}" }, { "raft-sequence", $"{sequence}" } };
    }

    [Fact]
    public async Task Rejects_a_write_that_scans_the_same_range_many_times_unless_the_range_is_small()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var deletes = Enumerable.Repeat(new RequestOp { RequestDeleteRange = new() { Key = Bytes("a"), RangeEnd = Bytes("b") } }, 100);
        var client = new BulkClient(cluster.GetChannel(cluster.Members[0]));
        var kv = client.Kv;
        await client.FillAsync("a", 100, 1);
        Assert.True((await kv.TxnAsync(new() { Success = { deletes } }, cancellationToken: Stop)).Succeeded);
        await client.FillAsync("a", 2_000, 1);

        var error = await Assert.ThrowsAsync<RpcException>(
            () => kv.TxnAsync(new() { Success = { deletes } }, cancellationToken: Stop).ResponseAsync);

        Assert.Contains("split the transaction", error.Status.Detail, StringComparison.Ordinal);
    }
}
