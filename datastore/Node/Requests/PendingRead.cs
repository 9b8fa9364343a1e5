// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Node.Requests;

/// <summary>A linearizable read. The response is the index that the read barrier has waited for.</summary>
internal sealed class PendingRead(
    Action<PendingRead> process, TaskCreationOptions completionOptions, PendingRequestLimiter limiter, long deadline)
    : PendingResponse<LogIndex>(completionOptions, limiter, bytes: 0, deadline)
{
    /// <summary>Whether the request came from a follower. If so, the follower waits for the index to be applied, not this member.</summary>
    public bool IsFromPeer { get; init; }

    public override void Process() => process(this);

    public override void Reject(NodeError error) => Reject(error, isDefiniteError: true);

    public override void Expire(Term term) => Reject(NodeError.Timeout);
}
