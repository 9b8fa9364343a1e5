// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;

namespace Raft.KeyValue.Layout;

/// <summary>The record of a lease: its TTL as a big-endian number, followed by the lower bound.</summary>
internal readonly ref struct StoredLease(ReadOnlySpan<byte> record)
{
    private readonly ReadOnlySpan<byte> _record = record;

    /// <summary>The granted TTL in seconds.</summary>
    public long Ttl => BinaryPrimitives.ReadInt64BigEndian(_record);

    /// <summary>
    /// No attached key is smaller than this key. It is empty until a revocation deletes keys in batches. Scans start here, because they
    /// would otherwise have to iterate over the tombstones of all earlier batches.
    /// </summary>
    public ReadOnlySpan<byte> LowerBound => _record[sizeof(long)..];

    /// <summary>Whether a revocation has deleted some, but not all, of the keys.</summary>
    public bool IsRevoking => !LowerBound.IsEmpty;

    public static byte[] Encode(long ttl, ReadOnlySpan<byte> lowerBound)
    {
        var record = new byte[sizeof(long) + lowerBound.Length];
        BinaryPrimitives.WriteInt64BigEndian(record, ttl);
        lowerBound.CopyTo(record.AsSpan(sizeof(long)));
        return record;
    }
}
