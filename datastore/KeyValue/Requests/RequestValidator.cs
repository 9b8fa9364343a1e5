// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Google.Protobuf.Collections;
using Raft.Protocol.Etcd;
using static Raft.Protocol.Etcd.RequestOp;

namespace Raft.KeyValue.Requests;

/// <summary>
/// Validates requests without reading the store, in the same order as etcd. The server validates each request before proposing it. The
/// state machine repeats the checks that it relies on, except for the limits: limits are configured per member, but a log entry must
/// produce the same result on all members.
/// </summary>
public static class RequestValidator
{
    /// <summary>
    /// The default for --max-txn-ops, as in etcd. The limit applies separately to a transaction's comparisons and to each of its branches.
    /// </summary>
    public const int DefaultMaxOperations = 128;

    /// <summary>
    /// The maximum total number of comparisons and operations across all nesting levels, as a multiple of --max-txn-ops. etcd only limits
    /// each level, so nesting allows as many operations as fit into a request. A transaction without nesting contains at most three times
    /// --max-txn-ops and therefore never exceeds this limit.
    /// </summary>
    public const int TotalOperationsFactor = 8;

    /// <summary>
    /// Maximum nesting depth of transactions. Protobuf rejects messages nested more than 100 levels deep, and each transaction uses two
    /// levels. The limit leaves a margin for the commands, forwarded requests and stored responses that wrap a transaction, because a
    /// command that no member can decode would halt the cluster.
    /// </summary>
    private const int MaxNestedTransactions = 32;

    private const int RescannedKeysMax = 100_000;

    /// <summary>The default for --max-request-bytes: 1.5 MiB, as in etcd.</summary>
    public const int DefaultMaxRequestBytes = 3 * 512 * 1024;

    /// <summary>Rejects a request that is too large to be replicated.</summary>
    /// <param name="maxBytes">Maximum size of the encoded request.</param>
    public static StoreError? ValidateSize(IMessage request, int maxBytes = DefaultMaxRequestBytes) =>
        request.CalculateSize() > maxBytes ? StoreError.RequestTooLarge : null;

    /// <summary>
    /// Rejects a put of a key that is longer than the limit. The ordered store copies keys into its indexes, so very long keys would slow
    /// down the lookups of all other keys. Existing keys of any length can still be read and deleted.
    /// </summary>
    public static StoreError? ValidateKeySize(PutRequest request, int maxBytes) =>
        request.Key.Length > maxBytes ? StoreError.KeyTooLarge : null;

    /// <summary>Applies <see cref="ValidateKeySize(PutRequest, int)"/> to the puts at all nesting levels.</summary>
    public static StoreError? ValidateKeySize(TxnRequest request, int maxBytes)
    {
        return Check(request.Success) ?? Check(request.Failure);

        StoreError? Check(RepeatedField<RequestOp> operations)
        {
            StoreError? error = null;
            for (var i = 0; i < operations.Count && error is null; i++)
            {
                error = operations[i].RequestPut is { } put ? ValidateKeySize(put, maxBytes)
                    : operations[i].RequestTxn is { } nested ? ValidateKeySize(nested, maxBytes)
                    : null;
            }

            return error;
        }
    }

    /// <summary>Rejects an empty key and undefined sort options.</summary>
    public static StoreError? Validate(RangeRequest request) =>
        request.Key.IsEmpty ? StoreError.KeyNotProvided
        : !Enum.IsDefined(request.SortOrder) || !Enum.IsDefined(request.SortTarget) ? StoreError.InvalidSortOption
        : null;

    /// <summary>Rejects an empty key, a value combined with <c>ignore_value</c>, and a lease combined with <c>ignore_lease</c>.</summary>
    public static StoreError? Validate(PutRequest request) =>
        request.Key.IsEmpty ? StoreError.KeyNotProvided
        : request.IgnoreValue && !request.Value.IsEmpty ? StoreError.ValueProvided
        : request.IgnoreLease && request.Lease != 0 ? StoreError.LeaseProvided
        : null;

    /// <summary>Rejects an empty key.</summary>
    public static StoreError? Validate(DeleteRangeRequest request) => request.Key.IsEmpty ? StoreError.KeyNotProvided : null;

    /// <summary>Rejects a transaction that has an invalid operation at any nesting level or would write a key twice.</summary>
    public static StoreError? Validate(TxnRequest request) =>
        new TransactionCheck(long.MaxValue).Run(request, int.MaxValue) ?? ValidateWrites(request);

    /// <summary>
    /// Rejects a transaction that has too many operations, or an invalid operation at any level. The check runs in linear time, so the
    /// server can safely perform it before authenticating the caller.
    /// </summary>
    /// <param name="maxOperations">
    /// The maximum length of the comparison list and of each branch. For a nested transaction, the limit is reduced by the length of its
    /// parent's longest list.
    /// </param>
    public static StoreError? ValidateOperations(TxnRequest request, int maxOperations = DefaultMaxOperations) =>
        new TransactionCheck((long)TotalOperationsFactor * maxOperations).Run(request, maxOperations);

    /// <summary>Rejects a transaction that would write a key twice.</summary>
    public static StoreError? ValidateWrites(TxnRequest request) => WriteOverlap.Check(request);

    /// <summary>
    /// Rejects a transaction that would scan the same keys too often. A request of a few kilobytes could otherwise block all writes
    /// for a thousand passes over the data. Ranges that contain few live keys may overlap more often.
    /// </summary>
    /// <param name="keysMax">The number of live keys that all passes together may visit, or null for any number.</param>
    public static StoreError? ValidateScans(TxnRequest request, int maxOperations, out int? keysMax)
    {
        var (passes, passesMax) = (RangeOverlap.OfScans(request), Math.Max(maxOperations, DefaultMaxOperations));
        keysMax = passes > passesMax / 4 ? RescannedKeysMax : null;
        return passes > passesMax ? StoreError.TooManyScans : null;
    }

    /// <param name="totalLeft">The remaining budget of comparisons and operations, shared by all nesting levels.</param>
    private struct TransactionCheck(long totalLeft)
    {
        public StoreError? Run(TxnRequest request, int maxOperations) => Validate(request, maxOperations, MaxNestedTransactions);

        private StoreError? Validate(TxnRequest request, int maxOperations, int maxNested)
        {
            var operations = Math.Max(request.Compare.Count, Math.Max(request.Success.Count, request.Failure.Count));
            totalLeft -= request.Compare.Count + request.Success.Count + request.Failure.Count;
            if (operations > maxOperations || totalLeft < 0 || maxNested < 0)
                return StoreError.TooManyOperations;
            foreach (var compare in request.Compare)
            {
                if (compare.Key.IsEmpty)
                    return StoreError.KeyNotProvided;
            }

            foreach (var operation in request.Success)
            {
                if (Validate(operation, maxOperations - operations, maxNested - 1) is { } error)
                    return error;
            }

            foreach (var operation in request.Failure)
            {
                if (Validate(operation, maxOperations - operations, maxNested - 1) is { } error)
                    return error;
            }

            return null;
        }

        private StoreError? Validate(RequestOp operation, int maxOperations, int maxNested) => operation.RequestCase switch
        {
            RequestOneofCase.RequestRange => RequestValidator.Validate(operation.RequestRange),
            RequestOneofCase.RequestPut => RequestValidator.Validate(operation.RequestPut),
            RequestOneofCase.RequestDeleteRange => RequestValidator.Validate(operation.RequestDeleteRange),
            RequestOneofCase.RequestTxn => Validate(operation.RequestTxn, maxOperations, maxNested),
            _ => StoreError.KeyNotFound,
        };
    }
}
