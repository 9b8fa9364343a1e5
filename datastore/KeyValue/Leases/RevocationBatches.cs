// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Writing;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Leases;

/// <summary>
/// Applies <see cref="Command.RevocationBatch"/>. The costs determine which keys an entry deletes, so they must never change.
/// </summary>
internal static class RevocationBatches
{
    /// <summary>The cost at which a batch ends. Deleting a small key costs 1.</summary>
    public const int CostMax = 2_000;

    private const int BytesPerKey = 2 * 1024;
    private const int KeyBytesPerKey = 512;

    /// <summary>Deletes the first keys of a lease. Deletes the lease if no keys remain, and otherwise records the progress.</summary>
    public static StoreError? Apply(Overlay overlay, RevisionWriter writer, long id, RevocationBatch limit)
    {
        if (LeaseTable.Find(overlay, id) is not { } lease)
            return StoreError.LeaseNotFound;
        // A late continuation must not affect a new lease with the same ID.
        if (lease.IsRevoking != limit.IsContinuation)
            return null;

        var (batch, cost) = (new List<byte[]>(), 0);
        byte[]? firstRemaining = null;
        foreach (var key in LeaseTable.Keys(overlay, id))
        {
            if (batch.Count >= limit.Keys || cost >= CostMax)
            {
                firstRemaining = key;
                break;
            }
            cost += CostOf(overlay, key);
            batch.Add(key);
        }

        LeaseTable.DeleteFirstKeys(overlay, writer, id, batch);
        if (firstRemaining is null)
            overlay.Delete(KeyLayout.LeaseKey(id));
        else
            overlay.Put(KeyLayout.LeaseKey(id), StoredLease.Encode(lease.TtlSeconds, firstRemaining));
        return null;
    }

    public static int CostOf(IStateReader reader, byte[] key)
    {
        PairLookup.TryGetCurrentVersion(reader, key, out var version);
        return 1 + (key.Length / KeyBytesPerKey) + (StoredVersion.CompleteLengthOf(version.Span) / BytesPerKey);
    }
}
