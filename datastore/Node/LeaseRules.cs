// SPDX-License-Identifier: Apache-2.0

namespace Raft.Node;

/// <summary>
/// The safety-critical decisions for leases. They are virtual so that the simulator can break one rule at a time and check that the
/// violation is detected.
/// </summary>
internal class LeaseRules
{
    public static LeaseRules Standard { get; } = new();

    /// <summary>
    /// Whether the leader confirms its leadership with a quorum before it responds to a renewal. Otherwise, a deposed leader could extend a
    /// lease that its successor is about to revoke.
    /// </summary>
    public virtual bool ConfirmsLeadership => true;

    /// <summary>
    /// The ticks that a deadline has in addition to the TTL. The current tick has already begun, and the next one can be short, because the
    /// timer makes up for a tick that was late.
    /// </summary>
    public virtual int PartialTicks => 2;

    /// <summary>
    /// Returns a lease's deadline on a new leader, in ticks. The lease restarts with its full TTL, because an earlier leader may have
    /// renewed it (<c>Promote</c> in etcd's lessor).
    /// </summary>
    /// <param name="previous">The deadline when this member was last the leader, or 0.</param>
    /// <param name="full">The deadline if the full TTL starts now.</param>
    public virtual long DeadlineAfterElection(long previous, long full) => full;

    /// <summary>
    /// Whether the age that an earlier leader has handed over still holds. It does not if this leader has renewed the lease, or if another
    /// leader may have done so in between.
    /// </summary>
    public virtual bool IsAgeCurrent(bool isRenewed, bool isFromPreviousTerm) => !isRenewed && isFromPreviousTerm;

    /// <summary>Whether an expired lease can be renewed. This would be unsafe, because its revocation may already be in the log.</summary>
    public virtual bool CanRenewExpired => false;
}
