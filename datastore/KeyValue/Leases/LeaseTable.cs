// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Writing;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Leases;

/// <summary>
/// Stores the leases and their attached keys on every member. Expiry times are not stored: as with etcd's lessor, only the leader tracks
/// expiry, and it revokes expired leases through the log.
/// </summary>
internal static class LeaseTable
{
    /// <summary>Maximum TTL, in seconds (<c>MaxLeaseTTL</c> in etcd's lessor).</summary>
    public const long LargestTtl = 9_000_000_000;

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
        DeleteFirstKeys(overlay, writer, id, [.. Keys(overlay, id)]);
        overlay.Delete(KeyLayout.LeaseKey(id));
        return null;
    }

    /// <summary>Deletes the first keys of a lease, which are neighbors in its index.</summary>
    public static void DeleteFirstKeys(Overlay overlay, RevisionWriter writer, long id, List<byte[]> keys)
    {
        if (overlay.WritesRanges && keys.Count > overlay.Sizes.SingleDeletesMax)
            overlay.DeleteRange(KeyLayout.AttachedKey(id, keys[0]), KeyLayout.AttachedKey(id, [.. keys[^1], 0]));
        writer.Delete(keys);
    }

    /// <summary>Returns a lease, or null if it does not exist.</summary>
    public static GrantedLease? Find(IStateReader reader, long id) =>
        reader.TryGet(KeyLayout.LeaseKey(id), out var record) ? Decode(id, record.Span) : null;

    /// <summary>Returns the store key at which a scan of the lease's attached keys starts.</summary>
    public static byte[] GetScanStart(IStateReader reader, long id) =>
        KeyLayout.AttachedKey(id, reader.TryGet(KeyLayout.LeaseKey(id), out var record) ? new StoredLease(record.Span).LowerBound : []);

    /// <summary>Enumerates the keys attached to a lease in key order. The data must not change during the enumeration.</summary>
    /// <param name="after">The last key of an earlier enumeration, or null to start with the first key.</param>
    public static IEnumerable<byte[]> Keys(IStateReader reader, long id, ByteString? after = null)
    {
        var prefix = KeyLayout.AttachedKey(id, []);
        var start = after is null ? GetScanStart(reader, id) : KeyLayout.AttachedKey(id, [.. after.Span, 0]);
        using var cursor = reader.OpenCursor(KeyLayout.AttachedKeysEnd(id));
        for (var hasCurrent = cursor.SeekAtOrAfter(start); hasCurrent && cursor.Key.StartsWith(prefix); hasCurrent = cursor.MoveNext())
            yield return cursor.Key[prefix.Length..].ToArray();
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
}
