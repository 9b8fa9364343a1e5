// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.Protocol.Etcd;

namespace Raft.Serving;

/// <summary>
/// Running totals of the disk space that writes have used since startup, by cause. The totals are upper estimates. Safe to read from any
/// thread.
/// </summary>
public sealed class GrowthCounters
{
    /// <summary>A change writes its key up to four times, and the index of a file can repeat each copy.</summary>
    private const int CopiesOfKey = 8;

    /// <summary>Covers the revisions and the other metadata of a change.</summary>
    private const int BytesPerChange = 128;

    /// <summary>Covers a tombstone, its index entry and its metadata.</summary>
    private const int CopiesOfCompactedKey = 4;

    private long _putBytes;
    private long _deleteBytes;

    /// <summary>The bytes that puts have added, without the large values that have been compacted since.</summary>
    public long PutBytes => Volatile.Read(ref _putBytes);

    /// <summary>
    /// The bytes that deletes and history compactions have added. Both write tombstones, and the old entries, including the
    /// large values of compacted revisions, occupy disk space until the ordered store merges its files.
    /// </summary>
    public long DeleteBytes => Volatile.Read(ref _deleteBytes);

    internal void Add(StoreTransaction transaction)
    {
        var compacted = (CopiesOfCompactedKey * transaction.CompactedKeyBytes) + transaction.CompactedValueBytes;
        var (put, delete) = (_putBytes - transaction.CompactedValueBytes, _deleteBytes + compacted);
        for (var i = 0; i < transaction.Events.Count; i++)
        {
            var change = transaction.Events[i];
            var bytes = BytesPerChange + (CopiesOfKey * change.Key.Length) + change.Pair.Length + change.Previous.Length;
            if (change.Type == Event.Types.EventType.Delete)
                delete += bytes;
            else
                put += bytes;
        }

        Volatile.Write(ref _putBytes, put);
        Volatile.Write(ref _deleteBytes, delete);
    }
}
