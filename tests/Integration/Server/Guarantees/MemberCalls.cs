// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Guarantees;

/// <summary>A client of one member. Its streams have a deadline, so that a missing response fails a test instead of blocking it.</summary>
internal sealed class MemberCalls(LocalCluster cluster, LocalMember member)
{
    public KV.KVClient Kv => new(Channel);

    public Lease.LeaseClient Leases => new(Channel);

    public ChannelBase Channel => cluster.GetChannel(member);

    private static DateTime Deadline => DateTime.UtcNow.AddMinutes(1);

    public static List<MemberCalls> OfAll(LocalCluster cluster) => cluster.Members.ConvertAll(member => new MemberCalls(cluster, member));

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public static RequestOp Put(string key, string value = "") => new() { RequestPut = new() { Key = Bytes(key), Value = Bytes(value) } };

    public static RequestOp Get(string key) => new() { RequestRange = new() { Key = Bytes(key) } };

    public static RequestOp Delete(string key) => new() { RequestDeleteRange = new() { Key = Bytes(key) } };

    /// <returns>The revision of the transaction.</returns>
    public async Task<long> WriteAsync(params RequestOp[] operations) =>
        (await Kv.TxnAsync(new() { Success = { operations } })).Header.Revision;

    public Task<RangeResponse> ListAllAsync() => Kv.RangeAsync(new() { Key = Bytes("\0"), RangeEnd = Bytes("\0") }).ResponseAsync;

    /// <summary>Watches all keys, and returns the responses after the one that confirms the creation.</summary>
    public async IAsyncEnumerable<WatchResponse> WatchAllAsync(long fromRevision)
    {
        using var call = new Watch.WatchClient(Channel).Watch(deadline: Deadline);
        await call.RequestStream.WriteAsync(
            new() { CreateRequest = new() { Key = Bytes("\0"), RangeEnd = Bytes("\0"), StartRevision = fromRevision } });
        await foreach (var response in call.ResponseStream.ReadAllAsync().Skip(1))
            yield return response;
    }

    /// <returns>The new TTL.</returns>
    public async Task<long> RenewAsync(long lease)
    {
        using var call = Leases.LeaseKeepAlive(deadline: Deadline);
        await call.RequestStream.WriteAsync(new() { ID = lease });
        return (await call.ResponseStream.ReadAllAsync().FirstAsync()).TTL;
    }
}
