// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Leases;
using Raft.KeyValue.Requests;
using Raft.Protocol.V1;

namespace Raft.KeyValue;

/// <summary>Creates the commands that revoke a lease.</summary>
/// <remarks>
/// A lease's keys are deleted in one revision. An expired lease must disappear even if its keys do not fit into memory, or their history
/// onto the disk, so such a lease is revoked in batches instead. The first batch makes the revocation irreversible: clients can no longer
/// renew the lease or attach keys to it, and the leader proposes the remaining batches.
/// </remarks>
public static class LeaseRevocation
{
    /// <summary>Returns the cost of a revocation, after changing it into its first batch if it exceeds the limits.</summary>
    public static WriteCost Fit(StoreView view, Command revocation, WriteLimits limits)
    {
        revocation.RevocationBatch = null;
        if (view.Measure(revocation, limits) is var cost && cost.Check(limits) is null)
            return cost;

        revocation.RevocationBatch = new() { Keys = RevocationBatches.CostMax };
        return WriteCost.Estimate(revocation);
    }

    /// <summary>Returns the next batch of a revocation that is in progress.</summary>
    public static Command Continue(long lease, AuthIdentity? identity) => new()
    {
        LeaseRevoke = new() { ID = lease },
        Identity = identity,
        RevocationBatch = new() { Keys = RevocationBatches.CostMax, IsContinuation = true },
    };
}
