// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Logs.Audit;

/// <summary>Reads the effect of a call from its response.</summary>
internal static class ResponseFacts
{
    /// <summary>Returns 0 if the response has no revision.</summary>
    public static long RevisionOf(IMessage? response) => response switch
    {
        null => 0,
        PutResponse put => put.Header?.Revision ?? 0,
        TxnResponse txn => txn.Header?.Revision ?? 0,
        RangeResponse range => range.Header?.Revision ?? 0,
        InitializeFromResponse restore => restore.Revision,
        _ => (response.Descriptor.FindFieldByName("header")?.Accessor.GetValue(response) as ResponseHeader)?.Revision ?? 0,
    };

    /// <summary>Whether the request has put or deleted a key, and has thus created a revision.</summary>
    public static bool HasChanges(IMessage? response) => response switch
    {
        TxnResponse txn => txn.Responses.Any(static op => HasChanges(ResponseOf(op))),
        _ => response is PutResponse or DeleteRangeResponse { Deleted: > 0 },
    };

    public static long CountDeleted(IMessage? response) => response switch
    {
        DeleteRangeResponse delete => delete.Deleted,
        TxnResponse txn => txn.Responses.Sum(static op => CountDeleted(ResponseOf(op))),
        _ => 0,
    };

    private static IMessage? ResponseOf(ResponseOp op) => op.ResponsePut ?? op.ResponseDeleteRange ?? (IMessage?)op.ResponseTxn;
}
