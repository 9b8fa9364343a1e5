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
    /// <summary>Maximum number of keys for a revocation in one revision. A large key-value pair counts as several keys.</summary>
    public const int KeysMax = 5_000;

    /// <summary>
    /// Returns the command that revokes the whole lease if it is small, and otherwise the next batch. If pending writes attach many more
    /// keys to a small lease, the command is rejected (see <see cref="Requests.CostRecheck"/>).
    /// </summary>
    public static Command CreateCommand(StoreView view, long lease, AuthIdentity? identity)
    {
        var command = new Command { LeaseRevoke = new() { ID = lease }, Identity = identity };
        if (view.FindLease(lease) is { IsRevoking: true } || view.GetRevocationCost(lease, KeysMax + 1) > KeysMax)
            command.RevocationBatchKeys = LeaseTable.MeasureBatch(view.Reader, lease);
        else
            command.CostLimit = new() { Keys = 2 * KeysMax, CheckedRevision = view.Revision };
        return command;
    }
}
