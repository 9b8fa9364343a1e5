// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf.Collections;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Protocol.Etcd.RequestOp;

namespace Raft.KeyValue.Requests;

/// <summary>Classifies commands and transactions by their structure, without reading the store.</summary>
public static class RequestShape
{
    /// <summary>The number of a source's changes that a standby applies without measuring them.</summary>
    public const int FewSourceChanges = 1_000;

    private const int FewKeys = 8;

    /// <summary>
    /// Whether the transaction contains no writes in any branch or nested transaction. Such a transaction does not need a log entry.
    /// </summary>
    public static bool IsReadOnly(TxnRequest request) =>
        All(request, static op => op.RequestCase is RequestOneofCase.RequestRange);

    /// <summary>
    /// Whether a member may answer from its own copy, because all operations are serializable ranges. A comparison has no such flag, so a
    /// transaction that only compares is linearizable.
    /// </summary>
    public static bool IsSerializable(TxnRequest request) => CountOperations(request) == 0
        ? !HasComparison(request)
        : All(request, static op => op.RequestCase is RequestOneofCase.RequestRange && op.RequestRange.Serializable);

    /// <summary>Whether the transaction may put a key and therefore is subject to the storage quota.</summary>
    public static bool MayPut(TxnRequest request) =>
        !All(request, static op => op.RequestCase is not RequestOneofCase.RequestPut);

    /// <inheritdoc cref="MayPut(TxnRequest)"/>
    public static bool MayPut(SourceChanges changes) =>
        changes.Revisions.Any(static part => part.Changes.Any(static change => change.Type == Event.Types.EventType.Put));

    /// <summary>Whether a full store or volume rejects the command. Deletes pass, because they lead to free space.</summary>
    public static bool AddsData(Command command) => command switch
    {
        { Txn: { } txn } => MayPut(txn),
        { Standby.Changes: { } changes } => MayPut(changes),
        _ => OperationTraits.Of(command).Data == DataChange.Adds,
    };

    /// <summary>Whether the command writes keys or leases.</summary>
    public static bool WritesData(Command command) => OperationTraits.Of(command).Data != DataChange.None;

    /// <summary>Counts the changes that a standby writes, including the earlier parts of a revision that becomes complete.</summary>
    internal static long CountChanges(SourceChanges changes) =>
        changes.Revisions.Sum(static part => part.Changes.Count + (part.HasMore ? 0 : Math.Clamp(part.Offset, 0, int.MaxValue)));

    /// <summary>Whether the command needs no measurement. Most commands access only a few single keys.</summary>
    public static bool TouchesFewKeys(Command command) => command switch
    {
        { Put: { } put } => !put.IgnoreValue,
        { DeleteRange: { } delete } => delete.RangeEnd.IsEmpty,
        { Txn: { } txn } => TouchesAtMost(txn, FewKeys),
        { Standby.Changes: { } changes } =>
            CountChanges(changes) <= FewSourceChanges && changes.Revisions.All(static part => part.HasMore || part.Offset == 0),
        _ => OperationTraits.Of(command).Cost != OperationCost.Measured,
    };

    /// <summary>Returns the puts, ranges and deletes of both branches at all nesting levels.</summary>
    public static IEnumerable<RequestOp> Operations(TxnRequest request) =>
        request.Success.Concat(request.Failure).SelectMany(static op => op.RequestTxn is { } nested ? Operations(nested) : [op]);

    /// <summary>Counts the <see cref="Operations"/> without allocating.</summary>
    internal static int CountOperations(TxnRequest request) => Count(request.Success) + Count(request.Failure);

    /// <summary>Whether every operation satisfies the predicate, including the operations in nested transactions.</summary>
    internal static bool All(TxnRequest request, Func<RequestOp, bool> property) =>
        request.Success.Concat(request.Failure).All(op =>
            op.RequestCase == RequestOneofCase.RequestTxn ? All(op.RequestTxn, property) : property(op));

    private static bool HasComparison(TxnRequest request) => request.Compare.Count > 0
        || request.Success.Concat(request.Failure).Any(static op => op.RequestTxn is { } nested && HasComparison(nested));

    private static int Count(RepeatedField<RequestOp> operations)
    {
        var count = 0;
        for (var i = 0; i < operations.Count; i++)
            count += operations[i].RequestTxn is { } nested ? CountOperations(nested) : 1;
        return count;
    }

    /// <summary>
    /// Whether the transaction accesses only this many single keys, and neither reads historical revisions nor copies values with
    /// <c>ignore_value</c>.
    /// </summary>
    private static bool TouchesAtMost(TxnRequest request, int keys) => TouchesAtMost(request, ref keys);

    private static bool TouchesAtMost(TxnRequest request, ref int remaining)
    {
        foreach (var compare in request.Compare)
        {
            if (!compare.RangeEnd.IsEmpty || --remaining < 0)
                return false;
        }

        return TouchesAtMost(request.Success, ref remaining) && TouchesAtMost(request.Failure, ref remaining);
    }

    private static bool TouchesAtMost(RepeatedField<RequestOp> operations, ref int remaining)
    {
        foreach (var operation in operations)
        {
            var isCheap = operation.RequestCase switch
            {
                RequestOneofCase.RequestPut => !operation.RequestPut.IgnoreValue,
                RequestOneofCase.RequestRange => operation.RequestRange is { RangeEnd.IsEmpty: true, Revision: <= 0 },
                RequestOneofCase.RequestDeleteRange => operation.RequestDeleteRange.RangeEnd.IsEmpty,
                _ => true,
            };
            var fits = operation.RequestCase == RequestOneofCase.RequestTxn
                ? TouchesAtMost(operation.RequestTxn, ref remaining)
                : isCheap && --remaining >= 0;
            if (!fits)
                return false;
        }

        return true;
    }
}
