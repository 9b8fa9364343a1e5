// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Writing;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Leases;

/// <summary>
/// Stores the leases and their attached keys on every member. Expiry times are not stored: as with etcd's lessor, only the leader tracks
/// expiry, and it revokes expired leases through the log.
/// </summary>
/// <remarks>The costs are part of the log format, because they determine which keys a revocation batch deletes.</remarks>
internal static class LeaseTable
{
    /// <summary>Maximum TTL, in seconds (<c>MaxLeaseTTL</c> in etcd's lessor).</summary>
    public const long LargestTtl = 9_000_000_000;

    /// <summary>The cost at which a revocation batch ends. Deleting a small key costs 1.</summary>
    public const int BatchCost = 2_000;

    /// <summary>
    /// The size of the keys and values, in bytes, at which the proposer ends a revocation batch. A follower that has not cached the keys
    /// must read them from disk, and writes sent to that follower wait for those reads. This limit keeps the delay short.
    /// </summary>
    private const int BatchBytes = 256 * 1024;

    /// <summary>The number of bytes that cost as much to delete as a small key.</summary>
    private const int BytesPerKey = 2 * 1024;

    /// <summary>
    /// The number of key bytes that cost as much to delete as a small key. A deletion writes the key four times, but the value only once.
    /// </summary>
    private const int KeyBytesPerKey = 512;

    /// <summary>The number of loaded bytes that cost as much as deleting a small key. This exceeds the size of a regular block.</summary>
    private const int LoadedBytesPerKey = 16 * 1024;

    /// <summary>Creates a lease. The proposer has already assigned the lease ID and enforced the minimum TTL.</summary>
    public static StoreError? Grant(Overlay overlay, LeaseGrantRequest request)
    {
        if (request.ID == 0)
            return StoreError.LeaseNotFound;
        if (request.TTL > LargestTtl)
            return StoreError.LeaseTtlTooLarge;
        if (Find(overlay, request.ID) is not null)
            return StoreError.LeaseExists;
        overlay.Put(KeyLayout.LeaseKey(request.ID), StoredLease.Encode(request.TTL, []));
        return null;
    }

    /// <summary>Revokes a lease and deletes its keys in one revision, in key order.</summary>
    public static StoreError? Revoke(Overlay overlay, RevisionWriter writer, long id)
    {
        if (Find(overlay, id) is null)
            return StoreError.LeaseNotFound;
        foreach (var key in Keys(overlay, id).ToList())
            writer.Delete(key);
        overlay.Delete(KeyLayout.LeaseKey(id));
        return null;
    }

    /// <summary>
    /// Deletes the first keys of a lease in one revision. Deletes the lease if no keys remain, and otherwise records the progress.
    /// </summary>
    /// <remarks>
    /// The batch also ends at <see cref="BatchCost"/>, because earlier log entries may have attached larger keys since it was proposed.
    /// </remarks>
    public static StoreError? RevokeBatch(Overlay overlay, RevisionWriter writer, long id, RevocationBatch limit)
    {
        if (Find(overlay, id) is not { } lease)
            return StoreError.LeaseNotFound;

        // Concurrent requests must not bypass the leader's pacing, and a late continuation must not affect a new lease with the same ID.
        if (lease.IsRevoking != limit.IsContinuation)
            return null;
        var (batch, cost) = (new List<byte[]>(), 0);
        byte[]? firstRemaining = null;
        foreach (var key in Keys(overlay, id))
        {
            if (batch.Count >= limit.Keys || cost >= BatchCost)
            {
                firstRemaining = key;
                break;
            }

            // The loaded bytes differ between members, so they must not affect the result.
            PairLookup.TryGetCurrentVersion(overlay, key, out var version);
            cost += GetDeletionCost(key.Length, version.Length, loadedBytes: 0);
            batch.Add(key);
        }

        foreach (var key in batch)
            writer.Delete(key);
        if (firstRemaining is null)
            overlay.Delete(KeyLayout.LeaseKey(id));
        else
            overlay.Put(KeyLayout.LeaseKey(id), StoredLease.Encode(lease.TtlSeconds, firstRemaining));
        return null;
    }

    /// <summary>Returns a lease, or null if it does not exist.</summary>
    public static GrantedLease? Find(IStateReader reader, long id) =>
        reader.TryGet(KeyLayout.LeaseKey(id), out var record) ? Decode(id, record.Span) : null;

    /// <summary>Returns the store key at which a scan of the lease's attached keys starts.</summary>
    public static byte[] GetScanStart(IStateReader reader, long id) =>
        KeyLayout.AttachedKey(id, reader.TryGet(KeyLayout.LeaseKey(id), out var record) ? new StoredLease(record.Span).LowerBound : []);

    /// <summary>Enumerates the keys attached to a lease in key order. The data must not change during the enumeration.</summary>
    public static IEnumerable<byte[]> Keys(IStateReader reader, long id)
    {
        var (prefix, start) = (KeyLayout.AttachedKey(id, []), GetScanStart(reader, id));
        using var cursor = reader.OpenCursor(KeyLayout.AttachedKeysEnd(id));
        for (var hasCurrent = cursor.SeekAtOrAfter(start); hasCurrent && cursor.Key.StartsWith(prefix); hasCurrent = cursor.MoveNext())
            yield return cursor.Key[prefix.Length..].ToArray();
    }

    /// <summary>Returns the total cost of deleting a lease's keys, capped at the given maximum.</summary>
    public static int GetRevocationCost(IStateReader reader, long id, int max)
    {
        var cost = 0L;
        foreach (var key in Keys(reader, id))
        {
            // Skip the lookup if even a small key would reach the maximum.
            cost += cost + 1 >= max ? 1 : GetDeletionCost(reader, key, out _);
            if (cost >= max)
                return max;
        }

        return (int)cost;
    }

    /// <summary>Returns the number of keys for the next batch of a revocation, at least 1.</summary>
    /// <param name="shouldStop">Called after each key. If it returns true, the batch ends early.</param>
    public static uint MeasureBatch(IStateReader reader, long id, Func<bool>? shouldStop = null)
    {
        var (keys, cost, bytes) = (0u, 0, 0);
        foreach (var key in Keys(reader, id))
        {
            keys++;
            cost += GetDeletionCost(reader, key, out var versionBytes);
            bytes += key.Length + versionBytes;
            if (cost >= BatchCost || bytes >= BatchBytes || shouldStop?.Invoke() == true)
                break;
        }

        return Math.Max(keys, 1);
    }

    /// <summary>Enumerates the leases in key order. The data must not change during the enumeration.</summary>
    public static IEnumerable<GrantedLease> List(IStateReader reader)
    {
        using var cursor = reader.OpenCursor();
        for (var hasCurrent = cursor.SeekAtOrAfter([KeyLayout.Leases]);
            hasCurrent && cursor.Key[0] == KeyLayout.Leases;
            hasCurrent = cursor.MoveNext())
        {
            yield return Decode(KeyLayout.LeaseOf(cursor.Key), cursor.Value);
        }
    }

    private static GrantedLease Decode(long id, ReadOnlySpan<byte> record)
    {
        var stored = new StoredLease(record);
        return new(id, stored.Ttl, stored.IsRevoking);
    }

    private static int GetDeletionCost(IStateReader reader, ReadOnlySpan<byte> key, out int versionBytes)
    {
        var loadedBefore = reader.LoadedBytes;
        PairLookup.TryGetCurrentVersion(reader, key, out var version);
        versionBytes = version.Length;
        return GetDeletionCost(key.Length, versionBytes, reader.LoadedBytes - loadedBefore);
    }

    /// <summary>
    /// Returns the cost of deleting a key. A small key costs 1. The cost is higher if the key-value pair is large, because it is copied, or
    /// if the lookup loads a large adjacent entry.
    /// </summary>
    private static int GetDeletionCost(int keyBytes, int versionBytes, long loadedBytes) =>
        1 + (keyBytes / KeyBytesPerKey) + Math.Max(versionBytes / BytesPerKey, (int)(loadedBytes / LoadedBytesPerKey));
}
