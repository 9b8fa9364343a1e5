// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using static Raft.Protocol.Etcd.RequestOp;

namespace Raft.KeyValue.Requests;

/// <summary>
/// Finds keys that a transaction would put twice, or put and delete. The two branches of a transaction can contain the same keys, because
/// only one of them is executed.
/// </summary>
/// <remarks>
/// Like etcd, the check accepts two kinds of overlap: a delete in a nested transaction after an earlier sibling has put the key, and a put
/// into an open-ended deleted range (a range_end of one zero byte), which etcd treats as empty. The check rejects one case that makes etcd
/// panic: a put that keeps the old value or lease of a key that the transaction may already have deleted.
/// </remarks>
internal sealed class WriteOverlap(IComparer<ByteString> order)
{
    private readonly Dictionary<ByteString, PutRequest> _puts = new(KeyComparer.Instance);
    private readonly DeletedKeys _deletes = new(order);

    /// <param name="order">The key comparer. Tests pass a comparer that counts comparisons.</param>
    public static StoreError? Check(TxnRequest request, IComparer<ByteString>? order = null)
    {
        order ??= KeyComparer.Order;
        return new WriteOverlap(order).TryAdd(request.Success) && new WriteOverlap(order).TryAdd(request.Failure)
            ? null
            : StoreError.DuplicateKey;
    }

    /// <summary>
    /// Adds the writes of a branch, and returns false on an overlap. The order matters: this level's deletes, then nested transactions one
    /// by one, then this level's puts.
    /// </summary>
    private bool TryAdd(IReadOnlyList<RequestOp> operations)
    {
        foreach (var operation in operations)
        {
            if (operation.RequestCase == RequestOneofCase.RequestDeleteRange)
                _deletes.Add(operation.RequestDeleteRange);
        }

        foreach (var operation in operations)
        {
            if (operation.RequestCase == RequestOneofCase.RequestTxn && !TryAdd(operation.RequestTxn))
                return false;
        }

        foreach (var operation in operations)
        {
            if (operation.RequestCase == RequestOneofCase.RequestPut && !TryAdd(operation.RequestPut))
                return false;
        }

        return true;
    }

    private bool TryAdd(TxnRequest nested)
    {
        var (success, failure) = (new WriteOverlap(order), new WriteOverlap(order));
        if (!success.TryAdd(nested.Success) || !failure.TryAdd(nested.Failure))
            return false;
        foreach (var put in success._puts.Values)
        {
            if (!TryAdd(put))
                return false;
        }

        foreach (var put in failure._puts.Values)
        {
            if (!(success._puts.ContainsKey(put.Key) ? IsSafe(put) : TryAdd(put)))
                return false;
        }

        _deletes.Add(success._deletes);
        _deletes.Add(failure._deletes);
        return true;
    }

    private bool TryAdd(PutRequest put) => !_deletes.Contains(put.Key) && IsSafe(put) && _puts.TryAdd(put.Key, put);

    /// <summary>
    /// Whether the put can be executed. A put with <c>ignore_value</c> or <c>ignore_lease</c> is unsafe if an open-ended range delete may
    /// already have removed its key.
    /// </summary>
    private bool IsSafe(PutRequest put) => !(put.IgnoreValue || put.IgnoreLease) || !_deletes.OpenRangeContains(put.Key);
}
