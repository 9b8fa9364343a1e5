// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Net.Client;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Store;

/// <summary>Operations on all keys under a prefix, which must end with a slash.</summary>
internal sealed class StoreClient(GrpcChannel channel, CancellationToken stop) : IDisposable
{
    public const int PageKeys = 500;
    public const int KeysPerTransaction = 100;
    public const int Writers = 4;

    private static readonly byte[] Noise = RandomNumberGenerator.GetBytes(16 << 20);

    public StoreClient(LocalMember member, CancellationToken stop)
        : this(Connect(member), stop)
    {
    }

    public GrpcChannel Channel => channel;

    public KV.KVClient Kv => new(Channel);

    public Lease.LeaseClient Leases => new(Channel);

    public static ByteString Key(string prefix, long number) => ByteString.CopyFromUtf8($"{prefix}{number:0000000000}");

    public static ByteString Value(int bytes) =>
        UnsafeByteOperations.UnsafeWrap(Noise.AsMemory(RandomNumberGenerator.GetInt32(Noise.Length - bytes), bytes));

    public static RangeRequest All(string prefix) =>
        new() { Key = ByteString.CopyFromUtf8(prefix), RangeEnd = ByteString.CopyFromUtf8($"{prefix[..^1]}0") };

    public static void Expect(long expected, long actual)
    {
        if (expected != actual)
            throw new InvalidOperationException($"expected {expected} keys, got {actual}");
    }

    /// <summary>Puts the keys in random order, so that the order of revisions differs from that of keys.</summary>
    public Task PutAsync(string prefix, int keys, int valueBytes, long lease = 0) => Parallel.ForEachAsync(
        Enumerable.Range(0, keys).Shuffle().Chunk(KeysPerTransaction),
        new ParallelOptions { MaxDegreeOfParallelism = Writers, CancellationToken = stop },
        async (numbers, token) =>
        {
            var puts = numbers.Select(number => new PutRequest { Key = Key(prefix, number), Value = Value(valueBytes), Lease = lease });
            await Kv.TxnAsync(new() { Success = { puts.Select(put => new RequestOp { RequestPut = put }) } }, cancellationToken: token);
        });

    public async Task<long> DeleteAsync(string prefix) =>
        (await Kv.DeleteRangeAsync(new() { Key = All(prefix).Key, RangeEnd = All(prefix).RangeEnd }, cancellationToken: stop)).Deleted;

    /// <summary>Reads all pages at one revision, as Kubernetes does. Returns the mod revisions.</summary>
    public async Task<List<long>> ListAsync(string prefix, int pageKeys = PageKeys)
    {
        var (request, revisions) = (new RangeRequest(All(prefix)) { Limit = pageKeys }, new List<long>());
        while (true)
        {
            var page = await Kv.RangeAsync(request, cancellationToken: stop);
            revisions.AddRange(page.Kvs.Select(static pair => pair.ModRevision));
            if (!page.More)
                return revisions;
            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key, 0]);
            request.Revision = request.Revision == 0 ? page.Header.Revision : request.Revision;
        }
    }

    public void Dispose() => Channel.Dispose();

    private static GrpcChannel Connect(LocalMember member) => GrpcChannel.ForAddress(member.ClientUrl, new()
    {
        MaxReceiveMessageSize = null,
        HttpHandler = new SocketsHttpHandler { InitialHttp2StreamWindowSize = 16 << 20 },
        DisposeHttpClient = true,
    });
}
