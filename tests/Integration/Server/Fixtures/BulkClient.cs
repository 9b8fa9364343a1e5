// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Fixtures;

/// <summary>Fills, counts and deletes prefixes.</summary>
internal sealed class BulkClient(ChannelBase channel)
{
    public KV.KVClient Kv { get; } = new(channel);

    public Lease.LeaseClient Leases { get; } = new(channel);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    /// <returns>The revision after the last put.</returns>
    public async Task<long> FillAsync(string prefix, int keys, int valueBytes, long lease = 0)
    {
        var value = new byte[valueBytes];
        new Random(1).NextBytes(value);
        var puts = Enumerable.Range(0, keys).Select(number => new RequestOp
        {
            RequestPut = new() { Key = Bytes($"{prefix}{number:d8}"), Value = UnsafeByteOperations.UnsafeWrap(value), Lease = lease },
        });
        await Parallel.ForEachAsync(
            puts.Chunk(Math.Clamp(500_000 / (1 + valueBytes), 1, 128)), new ParallelOptions { MaxDegreeOfParallelism = 4 },
            async (chunk, _) => await Kv.TxnAsync(new() { Success = { chunk } }, cancellationToken: Stop));
        return (await Kv.RangeAsync(new() { Key = Bytes(prefix) }, cancellationToken: Stop)).Header.Revision;
    }

    public async Task<DeleteRangeResponse> DeleteAsync(string prefix, Metadata? metadata = null) =>
        await Kv.DeleteRangeAsync(new() { Key = Bytes(prefix), RangeEnd = Bytes(prefix + "~") }, metadata, cancellationToken: Stop);

    public async Task<long> CountAsync(string prefix) =>
        (await Kv.RangeAsync(new() { Key = Bytes(prefix), RangeEnd = Bytes(prefix + "~"), CountOnly = true }, cancellationToken: Stop)).Count;

    public async Task<long> GrantAsync() => (await Leases.LeaseGrantAsync(new() { TTL = 600 }, cancellationToken: Stop)).ID;

    public async Task<long> RevokeAsync(long lease) =>
        (await Leases.LeaseRevokeAsync(new() { ID = lease }, cancellationToken: Stop)).Header.Revision;
}
