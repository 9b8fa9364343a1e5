// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Server.Calls.Admission.Responses;

/// <summary>
/// Estimates the size of a response. The exact size is not computed for response types that are usually small, because doing so requires
/// visiting every field.
/// </summary>
internal static class ResponseSize
{
    public static long Of(IMessage response) => response switch
    {
        PutResponse put => put.PrevKv?.Value.Length ?? 0,
        RangeResponse { Kvs.Count: <= 1 } range => range.Kvs.Count == 0 ? 0 : range.Kvs[0].Value.Length,
        DeleteRangeResponse { PrevKvs.Count: 0 } or CompactionResponse => 0,
        TxnResponse { Responses.Count: 0 } => 0,
        _ => response.CalculateSize(),
    };
}
