// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Server.Lifecycle.Running;

namespace Raft.Server.Calls.Pipeline;

/// <summary>Fills in response headers.</summary>
internal static class ResponseHeaders
{
    /// <summary>
    /// Adds the cluster ID, the member ID and the current term to a header from the state machine. If the header is null, creates one with
    /// the current revision.
    /// </summary>
    public static ResponseHeader CompleteHeader(this RunningMember member, ResponseHeader? header)
    {
        header ??= new ResponseHeader { Revision = member.Store.Revision };
        header.ClusterId = member.Identity.ClusterId;
        header.MemberId = member.Identity.MemberId;
        header.RaftTerm = member.Node.Status.Consensus.Term.Value;
        return header;
    }

    /// <summary>Fills in the header of a write response.</summary>
    public static TResponse CompleteHeader<TResponse>(this RunningMember member, TResponse response)
        where TResponse : class, IMessage
    {
        switch (response)
        {
            case PutResponse put:
                put.Header = member.CompleteHeader(put.Header);
                break;
            case DeleteRangeResponse delete:
                delete.Header = member.CompleteHeader(delete.Header);
                break;
            case TxnResponse txn:
                txn.Header = member.CompleteHeader(txn.Header);
                break;
            case CompactionResponse compact:
                compact.Header = member.CompleteHeader(compact.Header);
                break;
            default:
                throw new ArgumentException($"{typeof(TResponse)} is not the response to a write.", nameof(response));
        }

        return response;
    }
}
