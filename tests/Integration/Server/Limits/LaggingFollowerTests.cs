// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Limits;

/// <summary>
/// Sends writes to a follower that has just been resumed, so that its data is usually outdated when they arrive. The results must be
/// the same as with current data.
/// </summary>
public sealed class LaggingFollowerTests
{
    private const int Rounds = 2;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Outdated_data_does_not_change_the_results()
    {
        await using var cluster = await LocalCluster.StartAsync(3, "--max-request-keys=10");
        var leader = await cluster.WaitForLeaderAsync();
        var follower = cluster.Members.First(member => member != leader);
        var kv = new KV.KVClient(cluster.GetChannel(leader));
        var laggingKv = new KV.KVClient(cluster.GetChannel(follower));
        var laggingLeases = new Lease.LeaseClient(cluster.GetChannel(follower));

        for (var round = 0; round < Rounds; round++)
        {
            var lease = (await laggingLeases.LeaseGrantAsync(new() { TTL = 600 }, cancellationToken: Stop)).ID;
            var (small, large, leased) = ($"small{round}/", $"large{round}/", $"leased{round}/");
            await follower.Process!.SuspendAsync();
            await PutAsync(leased, keys: 22, valueBytes: 1_000_000, lease);
            await PutAsync(large, keys: 11, valueBytes: 1);
            var revision = await PutAsync(small, keys: 3, valueBytes: 1);
            if (round % 2 == 0)
                await kv.CompactAsync(new() { Revision = revision }, cancellationToken: Stop);

            var cheap = laggingKv.DeleteRangeAsync(Prefix(small), cancellationToken: Stop).ResponseAsync;
            var expensive = laggingKv.DeleteRangeAsync(Prefix(large), cancellationToken: Stop).ResponseAsync;
            var revoked = laggingLeases.LeaseRevokeAsync(new() { ID = lease }, cancellationToken: Stop).ResponseAsync;
            await follower.Process.ResumeAsync();

            Assert.Equal(3, (await cheap).Deleted);
            Assert.Equal(StatusCode.ResourceExhausted, (await Assert.ThrowsAsync<RpcException>(() => expensive)).StatusCode);
            await revoked;
            var keys = Prefix(leased);
            Assert.Equal(0, (await kv.RangeAsync(new() { Key = keys.Key, RangeEnd = keys.RangeEnd }, cancellationToken: Stop)).Count);
        }

        async Task<long> PutAsync(string prefix, int keys, int valueBytes, long lease = 0)
        {
            var value = UnsafeByteOperations.UnsafeWrap(new byte[valueBytes]);
            var responses = await Task.WhenAll(Enumerable.Range(0, keys).Select(number =>
                kv.PutAsync(new() { Key = Bytes(prefix + number), Value = value, Lease = lease }, cancellationToken: Stop).ResponseAsync));
            return responses.Max(static response => response.Header.Revision);
        }
    }

    private static DeleteRangeRequest Prefix(string prefix) => new() { Key = Bytes(prefix), RangeEnd = Bytes(prefix + "~") };

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);
}
