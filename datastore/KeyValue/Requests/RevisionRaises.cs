// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Requests;

/// <summary>The conditions for raising the revision.</summary>
internal static class RevisionRaises
{
    /// <summary>Returns the error, or null. A repetition of a successful raise passes, and has no effect.</summary>
    public static StoreError? Check(RaiseRevisionRequest request, long current)
    {
        if (request.Revision > StoreState.RevisionJumpMax)
            return StoreError.RevisionTooLarge;
        var isExpected = request.ExpectedRevision == 0 || request.ExpectedRevision == current;
        return isExpected || request.Revision <= current ? null : StoreError.WrittenBeforeRaise;
    }
}
