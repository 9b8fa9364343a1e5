// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Leases;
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
    /// <summary>Returns the command that revokes the whole lease, or else its first batch. Reads the keys of the lease.</summary>
    /// <param name="bytesMax">The memory that one write may use.</param>
    /// <param name="diskBytesMax">The disk space that one write may use.</param>
    public static Command Start(StoreView view, long lease, AuthIdentity? identity, long bytesMax, long diskBytesMax = long.MaxValue)
    {
        var command = new Command { LeaseRevoke = new() { ID = lease }, Identity = identity };
        if (view.CheckFootprint(command, new(bytesMax, DiskBytes: diskBytesMax)) is not null)
            command.RevocationBatch = new() { Keys = RevocationBatches.CostMax };
        return command;
    }

    /// <summary>Returns the next batch of a revocation that is in progress.</summary>
    public static Command Continue(long lease, AuthIdentity? identity) => new()
    {
        LeaseRevoke = new() { ID = lease },
        Identity = identity,
        RevocationBatch = new() { Keys = RevocationBatches.CostMax, IsContinuation = true },
    };
}
