// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.World;

/// <summary>A follower's request for a read index that is in flight.</summary>
/// <param name="Known">The highest index that a client had observed when the request was sent.</param>
internal sealed record FollowerRead(ReadConfirmation Confirmation, LogIndex Known)
{
    /// <summary>The number under which a leader handles the first request. The numbers below it belong to the leader's own reads.</summary>
    public const ulong FirstNumber = 1_000_000;
}
