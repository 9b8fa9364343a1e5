// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Leases;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Writing;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Requests;

/// <summary>Executes single operations, on their own or within a transaction.</summary>
/// <param name="writer">Writes the changes. Null for read-only transactions.</param>
/// <param name="counter">Only for read-only transactions, so that replicated results never depend on a member's summary.</param>
internal sealed class OperationExecutor(
    IStateReader reader, StoreState state, RevisionWriter? writer, IReadObserver? read = null, RangeCounter? counter = null)
{
    /// <summary>The current revision. Once the running command has made a change, this is the command's new revision.</summary>
    public long CurrentRevision => writer?.Current ?? state.Revision;

    private RevisionWriter Writer => writer ?? throw new InvalidOperationException("A read-only transaction contains a write.");

    /// <summary>Returns an error if the put refers to a lease that does not exist or is being revoked.</summary>
    public StoreError? CheckLease(PutRequest request) =>
        request.Lease == 0 || LeaseTable.Find(reader, request.Lease) is { IsRevoking: false } ? null : StoreError.LeaseNotFound;

    /// <summary>Returns an error if the put sets <c>ignore_value</c> or <c>ignore_lease</c> but the key does not exist.</summary>
    public StoreError? CheckIgnored(PutRequest request) =>
        (request.IgnoreValue || request.IgnoreLease) && !PairLookup.TryGetCurrent(reader, request.Key.Span, out _)
            ? StoreError.KeyNotFound
            : null;

    public StoreResult<RangeResponse> Range(RangeRequest request) =>
        RangeQuery.Run(reader, request, CurrentRevision, state.CompactedRevision, read, counter);

    public StoreResult<PutResponse> Put(PutRequest request)
    {
        if ((CheckLease(request) ?? CheckIgnored(request)) is { } error)
            return error;
        var value = request.Value.Span;
        var lease = request.Lease;
        if (request.IgnoreValue || request.IgnoreLease)
        {
            PairLookup.TryGetCurrent(reader, request.Key.Span, out var pair);
            var old = new StoredPair(pair.Span);
            if (request.IgnoreValue)
                value = LargeValues.ValueOf(reader, old);
            if (request.IgnoreLease)
                lease = old.Lease;
        }

        var previous = Writer.Put(request.Key.Span, value, lease);
        var response = new PutResponse { Header = Header() };
        if (request.PrevKv && !previous.IsEmpty)
            response.PrevKv = LargeValues.ToMessage(reader, new StoredPair(previous.Span));
        return response;
    }

    public DeleteRangeResponse DeleteRange(DeleteRangeRequest request)
    {
        var deleted = Writer.Delete(request.Key, request.RangeEnd);
        var response = new DeleteRangeResponse { Header = Header(), Deleted = deleted.Count };
        if (request.PrevKv)
        {
            foreach (var pair in deleted)
                response.PrevKvs.Add(LargeValues.ToMessage(reader, new StoredPair(pair.Span)));
        }

        return response;
    }

    private ResponseHeader Header() => new() { Revision = CurrentRevision };
}
