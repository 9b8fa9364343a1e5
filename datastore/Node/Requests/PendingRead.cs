// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;

namespace Raft.Node.Requests;

/// <summary>A linearizable read. Its result is the read index.</summary>
internal sealed class PendingRead(
    Action<PendingRead> process, TaskCreationOptions completionOptions, PendingRequestLimiter? limiter, long deadline)
    : PendingResponse<LogIndex>(completionOptions, limiter, bytes: 0, deadline)
{
    /// <summary>
    /// Whether the request came from a follower. If so, this member returns the read index without waiting for it to be applied.
    /// </summary>
    public bool IsFromPeer { get; init; }

    /// <summary>The confirmation in a follower's request, if any.</summary>
    public ReadConfirmation? Confirmation { get; init; }

    public ICaller? Caller { get; init; }

    public override void Process() => process(this);

    public override void Reject(NodeError error) => Reject(error, isDefiniteError: true);

    public override void Expire(Term term) => Reject(NodeError.Timeout);
}
