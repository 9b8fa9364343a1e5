// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Leases;
using Raft.Protocol.V1;

namespace Raft.KeyValue;

/// <summary>Creates the commands that revoke a lease.</summary>
/// <remarks>
/// Deleting many keys or large keys in a single command would block other writes for seconds, so such a lease is revoked in batches, one
/// per revision. The first batch makes the revocation irreversible: clients can no longer renew the lease or attach keys to it, and the
/// leader proposes the remaining batches.
/// </remarks>
public static class LeaseRevocation
{
    /// <summary>
    /// A lease with more than this number of keys is revoked in batches. A large key-value pair counts as several keys.
    /// </summary>
    public const int KeysMax = 5_000;

    /// <summary>
    /// Returns the command that revokes the whole lease if it is small, and otherwise the first batch. If pending writes attach many more
    /// keys to a small lease, the command is rejected (see <see cref="Requests.CostRecheck"/>). If a revocation is already in progress, the
    /// command has no effect.
    /// </summary>
    public static Command Start(StoreView view, long lease, AuthIdentity? identity)
    {
        var command = new Command { LeaseRevoke = new() { ID = lease }, Identity = identity };
        if (view.FindLease(lease) is { IsRevoking: true })
            command.RevocationBatch = new() { Keys = 1 };
        else if (view.GetRevocationCost(lease, KeysMax + 1) > KeysMax)
            command.RevocationBatch = new() { Keys = LeaseTable.MeasureBatch(view.Reader, lease) };
        else
            command.CostLimit = new() { Keys = 2 * KeysMax, CheckedRevision = view.Revision };
        return command;
    }

    /// <summary>Returns the next batch of a revocation that is in progress.</summary>
    /// <param name="shouldStop">Called after each key of the batch has been read. If it returns true, the batch ends early.</param>
    public static Command Continue(StoreView view, long lease, AuthIdentity? identity, Func<bool>? shouldStop = null) => new()
    {
        LeaseRevoke = new() { ID = lease },
        Identity = identity,
        RevocationBatch = new() { Keys = LeaseTable.MeasureBatch(view.Reader, lease, shouldStop), IsContinuation = true },
    };
}
