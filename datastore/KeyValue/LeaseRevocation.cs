// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Leases;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Protocol.Etcd.Compare.Types;

namespace Raft.KeyValue;

/// <summary>
/// Splits the revocation of a lease with many keys or large keys into batches. Deleting all keys in a single command would block other
/// writes for seconds, so most keys are deleted beforehand, one batch per revision.
/// </summary>
public static class LeaseRevocation
{
    /// <summary>Maximum number of keys that one command deletes. A large key-value pair counts as several keys.</summary>
    public const int KeysMax = 5_000;

    /// <summary>An auth revision that is never rejected as too old.</summary>
    private const ulong AnyRevision = ulong.MaxValue;

    /// <summary>Approximate maximum total size of the keys in a batch, in bytes.</summary>
    private const int BatchBytes = 512 * 1024;

    /// <summary>
    /// The cost limit of a batch, as a multiple of its deletion cost. A batch is a transaction, so each key also needs a comparison.
    /// </summary>
    private const int BatchCostFactor = 20;

    /// <summary>
    /// Returns the command that revokes a lease whose remaining keys need no further batch. If pending writes attach many more keys to the
    /// lease, the command is rejected (see <see cref="Requests.CostRecheck"/>).
    /// </summary>
    public static Command Revoke(StoreView view, long lease, AuthIdentity? identity) => new()
    {
        LeaseRevoke = new() { ID = lease },
        Identity = identity,
        CostLimit = new() { Keys = 2 * KeysMax, CheckedRevision = view.Revision },
    };

    /// <summary>
    /// Returns the command that deletes the next batch of keys, or null if the revocation itself can delete the remaining keys. The command
    /// does not delete keys that have been attached to another lease in the meantime. It is executed as the root user, so check the
    /// caller's permissions first.
    /// </summary>
    public static Command? NextBatch(StoreView view, long lease)
    {
        if (view.GetRevocationCost(lease, KeysMax + 1) <= KeysMax)
            return null;
        var batch = new TxnRequest();
        var (cost, keyBytes) = (0, 0);
        foreach (var key in LeaseTable.Keys(view.Reader, lease).TakeWhile(_ => cost < KeysMax && keyBytes < BatchBytes))
        {
            cost += LeaseTable.GetDeletionCost(view.Reader, key);
            keyBytes += key.Length;
            var storedKey = ByteString.CopyFrom(key);
            batch.Success.Add(new RequestOp
            {
                RequestTxn = new TxnRequest
                {
                    Compare =
                    {
                        new Compare { Key = storedKey, Target = CompareTarget.Lease, Lease = lease, Result = CompareResult.Equal },
                    },
                    Success = { new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = storedKey } } },
                },
            });
        }

        return new Command
        {
            Txn = batch,
            RevokingLease = lease,
            Identity = new AuthIdentity { User = AuthState.Root, AuthRevision = AnyRevision },
            CostLimit = new() { Keys = BatchCostFactor * Math.Max(cost, KeysMax), CheckedRevision = view.Revision },
        };
    }
}
