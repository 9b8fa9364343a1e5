// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests;

/// <summary>
/// Replays seeded logs with cost limits and revocation batches. The expected digests cover all responses and the final state. They were
/// computed with release 0.1.0, and must never be updated.
/// </summary>
public sealed class ReleasedLogReplayTests
{
    [Theory]
    [InlineData(1, "A10FE5187E9D718C1741E34B98906189")]
    [InlineData(2, "71C474FF5E1B66773381CB0C3988A6C4")]
    public void A_log_gives_the_same_results_as_in_the_release(int seed, string digest)
    {
        var store = new TestStore();
        var log = new RandomLog(new Random(seed), store);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var rejections = 0;
        for (var entry = 0; entry < 5_000; entry++)
        {
            var (response, error) = store.Apply(log.Next());
            hash.AppendData(response?.ToByteArray() ?? Encoding.UTF8.GetBytes($"{error}"));
            rejections += error?.Kind == StoreErrorKind.ResourceExhausted ? 1 : 0;
        }
        using var view = store.Store.OpenView();
        hash.AppendData(view.HashState(static _ => { }).StateHash.Span);

        Assert.InRange(rejections, 200, 2_000);
        Assert.Equal(digest, Convert.ToHexString(hash.GetHashAndReset(), 0, 16));
    }

    private sealed class RandomLog(Random random, TestStore store)
    {
        public Command Next() => random.Next(40) switch
        {
            0 => new() { Compact = new() { Revision = RecentRevision() } },
            1 => new() { LeaseRevoke = new() { ID = Lease() }, CostLimit = Limit() },
            < 4 => new()
            {
                LeaseRevoke = new() { ID = Lease() },
                RevocationBatch = new() { Keys = (uint)random.Next(1, 4), IsContinuation = random.Next(3) > 0 },
            },
            < 8 => new() { LeaseGrant = new() { ID = Lease(), TTL = 60 } },
            < 11 => new() { DeleteRange = new() { Key = Key(), RangeEnd = End() }, CostLimit = Limit() },
            < 25 => new() { Txn = Transaction(depth: 1), CostLimit = Limit() },
            _ => new() { Put = new() { Key = Key(), Value = Value(), Lease = random.Next(3) } },
        };

        private TxnRequest Transaction(int depth) => new()
        {
            Compare = { Enumerable.Range(0, random.Next(3)).Select(_ => new Compare { Key = Key(), RangeEnd = End() }) },
            Success = { Enumerable.Range(0, random.Next(5)).Select(_ => Operation(depth)) },
            Failure = { Enumerable.Range(0, random.Next(4)).Select(_ => Operation(depth)) },
        };

        private RequestOp Operation(int depth) => random.Next(8 + depth) switch
        {
            0 => new() { RequestPut = new() { Key = Key(), IgnoreValue = true } },
            1 => new() { RequestDeleteRange = new() { Key = Key(), RangeEnd = End(), PrevKv = true } },
            2 => new() { RequestRange = new() { Key = Key(), RangeEnd = End(), Revision = RecentRevision() } },
            < 6 => new() { RequestPut = new() { Key = Key(), Value = Value() } },
            < 8 => new() { RequestRange = new() { Key = Key(), RangeEnd = End() } },
            _ => new() { RequestTxn = Transaction(depth - 1) },
        };

        private CostLimit Limit() => new() { Keys = random.Next(1 << random.Next(3, 10)), CheckedRevision = RecentRevision() };

        private long RecentRevision() => Math.Max(1, store.Revision - random.Next(8));

        private long Lease() => random.Next(1, 3);

        private ByteString Key() => Bytes(new string((char)('a' + random.Next(12)), random.Next(2) == 0 ? 1 : 700));

        private ByteString End() => random.Next(10) switch { 0 => Bytes("\0"), < 4 => Key(), _ => ByteString.Empty };

        private ByteString Value() => ByteString.CopyFrom(new byte[random.Next(1 << random.Next(16))]);
    }
}
