// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Differential.Tests.Comparison;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using Raft.Protocol.Etcd.Locks;
using static Raft.Differential.Tests.Requests.KvRequests;
using static Raft.Protocol.Etcd.RangeRequest.Types;

namespace Raft.Differential.Tests.AgedStores;

/// <summary>A store that has been in use for a long time or holds a lot of data, and the everyday requests that it must serve.</summary>
/// <param name="History">The requests that build the store. They use transactions to do in a second what takes clients days.</param>
internal sealed record AgedStore(string Name, IEnumerable<IMessage> History, IEnumerable<IMessage> Requests)
{
    public const long Lease = 0x10;

    private const int KiB = 1024;
    private const int MiB = 1024 * KiB;
    private const int OperationsMax = 128;

    public static ByteString First => Bytes("p/");

    public static ByteString End => Bytes("p0");

    public static IReadOnlyList<AgedStore> All =>
    [
        new("a lock and an election after 12,000 holders", PassThrough(12_000),
        [
            new LockRequest { Name = Bytes("p"), Lease = Lease },
            new UnlockRequest { Key = Bytes("p/10") },
            new CampaignRequest { Name = Bytes("p"), Lease = Lease, Value = Bytes("leader") },
            new LeaderRequest { Name = Bytes("p") },
            new LeaseRevokeRequest { ID = Lease },
            AcquireInClient,
        ]),
        new("a queue after 21,000 items", PassThrough(21_000).Concat(Fill(3, bytes: 10)),
        [
            Oldest,
            new TxnRequest
            {
                Compare = { new Compare { Key = First, RangeEnd = End, Version = 1 } },
                Success = { Delete(0), new RequestOp { RequestRange = Oldest } },
            },
            DeleteAll,
        ]),
        new("a key with 500 versions", Enumerable.Range(0, 500).SelectMany(version => Fill(1, bytes: version)),
            [new RangeRequest { Key = Key(0), Revision = Placeholders.Revision(-400) }, DeleteAll]),
        new("30,000 small values", Fill(30_000, bytes: 10), [new RangeRequest { Key = Key(15_000), RangeEnd = End, Limit = 9 }, DeleteAll]),
        new("6,000 values of 1 KiB", Fill(6_000, KiB), [DeleteAll]),
        new("14 values of 1 MiB", Fill(14, MiB), [.. Fill(7, bytes: 1), DeleteAll]),
        new("a lease with 10,000 values of 1 KiB", Fill(10_000, KiB, Lease),
            [new LeaseTimeToLiveRequest { ID = Lease, Keys = true }, new LeaseRevokeRequest { ID = Lease }]),
        new("a lease with 12 values of 1 MiB", Fill(12, MiB, Lease), [new LeaseRevokeRequest { ID = Lease }]),
    ];

    private static DeleteRangeRequest DeleteAll => new() { Key = First, RangeEnd = End, PrevKv = true };

    private static RangeRequest Oldest =>
        new() { Key = First, RangeEnd = End, SortTarget = SortTarget.Create, SortOrder = SortOrder.Ascend, Limit = 1 };

    /// <summary>The transaction with which etcd's Go client, and therefore <c>etcdctl lock</c>, acquires a lock.</summary>
    private static TxnRequest AcquireInClient => new()
    {
        Compare = { new Compare { Key = Key(0), Target = Compare.Types.CompareTarget.Create, CreateRevision = 0 } },
        Success = { new RequestOp { RequestPut = new() { Key = Key(0) } }, new RequestOp { RequestRange = Oldest } },
        Failure = { new RequestOp { RequestRange = new() { Key = Key(0) } }, new RequestOp { RequestRange = Oldest } },
    };

    private static ByteString Key(int number) => Bytes($"p/{number:d6}");

    private static RequestOp Delete(int number) => new() { RequestDeleteRange = new() { Key = Key(number) } };

    private static IEnumerable<IMessage> PassThrough(int keys) =>
        Fill(keys, bytes: 0).Concat(InTransactions(Enumerable.Range(0, keys).Select(Delete), OperationsMax));

    private static IEnumerable<IMessage> Fill(int keys, int bytes, long lease = 0) => InTransactions(
        Enumerable.Range(0, keys).Select(number => new RequestOp
        {
            RequestPut = new() { Key = Key(number), Value = Bytes(new string((char)(byte)number, bytes)), Lease = lease, PrevKv = true },
        }),
        bytes < MiB ? OperationsMax : 1);

    private static IEnumerable<IMessage> InTransactions(IEnumerable<RequestOp> operations, int size) =>
        operations.Chunk(size).Select(chunk => new TxnRequest { Success = { chunk } });
}
