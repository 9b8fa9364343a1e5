// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Differential.Tests.Comparison;
using Raft.Protocol.Etcd;
using static Raft.Protocol.Etcd.Compare.Types;
using static Raft.Protocol.Etcd.RangeRequest.Types;

namespace Raft.Differential.Tests.Requests;

/// <summary>Generates valid and invalid KV requests. They share a small set of keys, so that they interact.</summary>
/// <param name="random">The source of all choices.</param>
/// <param name="nestedMax">The maximum depth of nested transactions.</param>
/// <param name="checksPermissions">
/// Whether authentication is enabled. Empty ranges then need other permissions than in etcd (see docs/reference/compatibility.md).
/// </param>
/// <param name="leases">Returns a lease ID, which may not exist.</param>
internal sealed class KvRequests(RandomChoices random, int nestedMax, bool checksPermissions, Func<long> leases)
{
    private const int TooManyBytes = 1_600_000;
    private const int FarTooManyBytes = 2_500_000;

    /// <summary>
    /// The key set. It has only ten keys, because etcd's sort is stable only for up to twelve elements (see
    /// docs/reference/compatibility.md).
    /// </summary>
    private static readonly string[] Keys = ["a", "a\0", "a\0\0b", "a\0ÿ", "ab", "b", "bÿ", "c", "\0", "ÿÿ"];

    private ByteString _lastKey = ByteString.Empty;

    /// <summary>Converts each character to one byte (Latin-1).</summary>
    public static ByteString Bytes(string text) => ByteString.CopyFrom(text, System.Text.Encoding.Latin1);

    public IMessage Any() => random.Weighted<IMessage>(
        (30, Range), (20, Put), (10, DeleteRange), (22, () => Txn(nestedMax)), (4, Compaction), (1, Oversized), (1, ManyOperations));

    public IMessage Write() => random.Weighted<IMessage>((6, Put), (3, DeleteRange), (3, () => Txn(nestedMax)));

    public ByteString Key() => _lastKey = random.Percent(3) ? ByteString.Empty : Bytes(random.Pick(Keys));

    /// <summary>Returns a range end for the most recently chosen key.</summary>
    public ByteString End() =>
        AnyEnd() is var end && checksPermissions && end is not ([] or [0]) && end.Span.SequenceCompareTo(_lastKey.Span) <= 0
            ? ByteString.Empty
            : end;

    /// <summary>Returns a range end that may sort before the key.</summary>
    public ByteString AnyEnd() => random.Weighted(
        (4, () => ByteString.Empty), (3, () => Bytes(random.Pick(Keys))), (2, () => Bytes("\0")),
        (1, () => Bytes(random.Pick("aa", "d", "b\0"))));

    public RangeRequest Range() => new()
    {
        Key = Key(),
        RangeEnd = End(),
        Revision = Revision(45),
        Limit = random.Percent(30) ? random.Between(-1, 4) : 0,
        SortOrder = random.Pick(SortOrder.None, SortOrder.Ascend, SortOrder.Descend),
        SortTarget = random.Pick(SortTarget.Key, SortTarget.Version, SortTarget.Create, SortTarget.Mod, SortTarget.Value),
        Serializable = random.Percent(25),
        KeysOnly = random.Percent(12),
        CountOnly = random.Percent(12),
        MinModRevision = Revision(12),
        MaxModRevision = Revision(12),
        MinCreateRevision = Revision(12),
        MaxCreateRevision = Revision(12),
    };

    public PutRequest Put()
    {
        var ignoresValue = random.Percent(12);
        return new PutRequest
        {
            Key = Key(),
            Value = ignoresValue && random.Percent(80) ? ByteString.Empty : Value(),
            PrevKv = random.Percent(50),
            IgnoreValue = ignoresValue,
            IgnoreLease = random.Percent(12),
            Lease = random.Percent(25) ? leases() : 0,
        };
    }

    public DeleteRangeRequest DeleteRange() => new() { Key = Key(), RangeEnd = End(), PrevKv = random.Percent(50) };

    public TxnRequest Txn(int nested)
    {
        while (true)
        {
            var request = new TxnRequest
            {
                Compare = { random.Several(2, Compare) },
                Success = { random.Several(3, () => Operation(nested)) },
                Failure = { random.Several(3, () => Operation(nested)) },
            };
            if (!CrashesEtcd(request)) return request;
        }
    }

    /// <summary>Returns a recent revision, the next revision, 0 (the current revision) or, rarely, a negative number.</summary>
    public long Revision(int percent) =>
        !random.Percent(percent) ? 0 : random.Weighted<long>(
            (10, () => Placeholders.Revision(-random.Below(9))), (1, () => Placeholders.Revision(1)), (1, () => -1));

    private CompactionRequest Compaction() => new()
    {
        Revision = random.Weighted<long>(
            (6, () => Placeholders.Revision(-random.Below(9))), (1, () => Placeholders.Revision(random.Between(1, 2))),
            (1, () => random.Between(-1, 0))),
        Physical = random.Percent(40),
    };

    private IMessage Oversized()
    {
        var value = ByteString.CopyFrom(new byte[random.Pick(TooManyBytes, FarTooManyBytes)]);
        return random.Percent(50)
            ? new PutRequest { Key = Key(), Value = value }
            : new TxnRequest { Success = { new RequestOp { RequestPut = new() { Key = Key(), Value = value } } } };
    }

    /// <summary>
    /// Returns a transaction close to the limit of 128 operations. All operations are reads, so that the key set stays small.
    /// </summary>
    private TxnRequest ManyOperations()
    {
        var request = new TxnRequest { Success = { Reads(random.Between(120, 129)) } };
        if (nestedMax > 0
            && random.Percent(60)) request.Success[0] = new RequestOp { RequestTxn = new() { Failure = { Reads(random.Between(1, 9)) } } };
        return request;

        IEnumerable<RequestOp> Reads(int count) =>
            Enumerable.Range(0, count).Select(_ => new RequestOp { RequestRange = new() { Key = Bytes("a") } });
    }

    private RequestOp Operation(int nested) => random.Weighted<RequestOp>(
        (8, () => new() { RequestPut = Put() }),
        (4, () => new() { RequestDeleteRange = DeleteRange() }),
        (6, () => new() { RequestRange = Range() }),
        (nested > 0 ? 4 : 0, () => new() { RequestTxn = Txn(nested - 1) }),
        (nested > 0 ? 1 : 0, () => new()));

    private Compare Compare()
    {
        var compare = new Compare
        {
            Key = Key(),
            RangeEnd = random.Percent(25) ? End() : ByteString.Empty,
            Result = random.Pick(CompareResult.Equal, CompareResult.Greater, CompareResult.Less, CompareResult.NotEqual),
            Target = random.Pick(CompareTarget.Version, CompareTarget.Create, CompareTarget.Mod, CompareTarget.Value, CompareTarget.Lease),
        };
        // Occasionally, the value type does not match the comparison target.
        switch (random.Percent(3) ? random.Pick(CompareTarget.Version, CompareTarget.Mod, CompareTarget.Value) : compare.Target)
        {
            case CompareTarget.Version: compare.Version = random.Between(-1, 4); break;
            case CompareTarget.Create: compare.CreateRevision = Revision(70); break;
            case CompareTarget.Mod: compare.ModRevision = Revision(70); break;
            case CompareTarget.Value: compare.Value = Value(); break;
            default:
                compare.Lease = random.Percent(50) ? leases() : 0;
                // Server-assigned lease IDs have no predictable order, so compare them only for equality.
                if (Placeholders.IsLease(compare.Lease)) compare.Result = CompareResult.Equal;
                break;
        }

        return compare;
    }

    private ByteString Value() => Bytes(random.Pick("", "x", "y", "zz"));

    /// <summary>
    /// Whether the transaction would crash etcd. etcd does not detect that an open-ended delete overlaps a put, and panics if this put
    /// keeps the value or the lease of a deleted key. This server rejects such transactions.
    /// </summary>
    private static bool CrashesEtcd(TxnRequest txn)
    {
        var operations = Flatten(txn).ToList();
        return operations.Exists(op => op.RequestDeleteRange is { RangeEnd: [0] })
            && operations.Exists(op => op.RequestPut is { IgnoreValue: true } or { IgnoreLease: true });
    }

    private static IEnumerable<RequestOp> Flatten(TxnRequest txn) =>
        txn.Success.Concat(txn.Failure).SelectMany(op => op.RequestTxn is { } nested ? Flatten(nested) : [op]);
}
