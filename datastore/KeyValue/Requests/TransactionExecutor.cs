// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Google.Protobuf.Collections;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Writing;
using Raft.Protocol.Etcd;
using static Raft.Protocol.Etcd.RequestOp;

namespace Raft.KeyValue.Requests;

/// <summary>
/// Executes a validated transaction in three passes: it evaluates the comparisons, checks the operations of the selected branches, and
/// executes them. A rejected transaction therefore has no effect, and comparisons do not see the transaction's own writes.
/// </summary>
internal sealed class TransactionExecutor
{
    private readonly IStateReader _reader;
    private readonly StoreState _state;
    private readonly OperationExecutor _operations;

    /// <summary>The comparison result of the transaction and of each nested transaction, in execution order.</summary>
    private readonly List<bool> _results = [];

    private int _next;

    public TransactionExecutor(
        IStateReader reader, StoreState state, RevisionWriter? writer, IReadObserver? read = null, RangeCounter? counter = null)
    {
        _reader = reader;
        _state = state;
        _operations = new OperationExecutor(reader, state, writer, read, counter);
    }

    public static TransactionExecutor ReadOnly(IStateReader reader, StoreState state, IReadObserver? read, RangeCounter? counter) =>
        new(reader, state, writer: null, read, counter);

    /// <param name="check">A further check of the operations of the selected branches.</param>
    public StoreResult<TxnResponse> Run(TxnRequest request, Func<IReadOnlyList<RequestOp>, StoreError?>? check = null)
    {
        Evaluate(request);
        if (FindError(request, CheckPut) is { } putError)
            return putError;
        if (FindError(request, CheckRange) is { } rangeError)
            return rangeError;
        if (check?.Invoke(ListSelected(request)) is { } error)
            return error;
        _next = 0;
        var response = Execute(request);
        response.Header = new ResponseHeader { Revision = _operations.CurrentRevision };
        return response;
    }

    private void Evaluate(TxnRequest request)
    {
        var holds = Comparison.AllHold(_reader, request.Compare);
        _results.Add(holds);
        foreach (var operation in holds ? request.Success : request.Failure)
        {
            if (operation.RequestCase == RequestOneofCase.RequestTxn)
                Evaluate(operation.RequestTxn);
        }
    }

    private List<RequestOp> ListSelected(TxnRequest request)
    {
        _next = 0;
        return [.. Flatten(request)];

        IEnumerable<RequestOp> Flatten(TxnRequest txn) =>
            SelectBranch(txn).SelectMany(operation => operation.RequestTxn is { } nested ? Flatten(nested) : [operation]);
    }

    private StoreError? FindError(TxnRequest request, Func<RequestOp, StoreError?> check)
    {
        _next = 0;
        return FindErrorInBranch(request, check);
    }

    private StoreError? FindErrorInBranch(TxnRequest request, Func<RequestOp, StoreError?> check)
    {
        foreach (var operation in SelectBranch(request))
        {
            var error = operation.RequestCase == RequestOneofCase.RequestTxn
                ? FindErrorInBranch(operation.RequestTxn, check)
                : check(operation);
            if (error is not null)
                return error;
        }

        return null;
    }

    private StoreError? CheckPut(RequestOp operation) =>
        operation.RequestCase != RequestOneofCase.RequestPut ? null
        : _operations.CheckIgnored(operation.RequestPut) ?? _operations.CheckLease(operation.RequestPut);

    /// <summary>
    /// Checks the revision of a range operation. As in etcd, a negative revision can be rejected as compacted inside a transaction, whereas
    /// it selects the current revision in a standalone range request.
    /// </summary>
    private StoreError? CheckRange(RequestOp operation) =>
        operation.RequestCase != RequestOneofCase.RequestRange ? null
        : operation.RequestRange.Revision != 0 && operation.RequestRange.Revision < _state.CompactedRevision ? StoreError.Compacted
        : RangeQuery.CheckRevision(operation.RequestRange.Revision, _state.Revision, _state.CompactedRevision);

    private TxnResponse Execute(TxnRequest request)
    {
        var branch = SelectBranch(request, out var succeeded);
        var response = new TxnResponse { Succeeded = succeeded };
        foreach (var operation in branch)
            response.Responses.Add(Execute(operation));
        return response;
    }

    private ResponseOp Execute(RequestOp operation) => operation.RequestCase switch
    {
        RequestOneofCase.RequestRange => new() { ResponseRange = GetResponse(_operations.Range(operation.RequestRange)) },
        RequestOneofCase.RequestPut => new() { ResponsePut = GetResponse(_operations.Put(operation.RequestPut)) },
        RequestOneofCase.RequestDeleteRange => new() { ResponseDeleteRange = _operations.DeleteRange(operation.RequestDeleteRange) },
        RequestOneofCase.RequestTxn => new() { ResponseTxn = ExecuteNested(operation.RequestTxn) },
        _ => throw new InvalidOperationException($"Validation accepted an operation of the type {operation.RequestCase}."),
    };

    private TxnResponse ExecuteNested(TxnRequest request)
    {
        var response = Execute(request);
        response.Header = new ResponseHeader();
        return response;
    }

    private RepeatedField<RequestOp> SelectBranch(TxnRequest request) => SelectBranch(request, out _);

    private RepeatedField<RequestOp> SelectBranch(TxnRequest request, out bool succeeded)
    {
        succeeded = _results[_next++];
        return succeeded ? request.Success : request.Failure;
    }

    private static TResponse GetResponse<TResponse>(StoreResult<TResponse> result)
        where TResponse : class, IMessage =>
        result.IsRejected
            ? throw new InvalidOperationException($"An operation failed after it had passed the checks: {result.Error.Message}")
            : result.Response;
}
