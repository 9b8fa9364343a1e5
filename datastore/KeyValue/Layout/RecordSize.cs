// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Layout;

/// <summary>Estimates the disk space of records, including the large values that they refer to. No response depends on it.</summary>
internal static class RecordSize
{
    /// <summary>The key of the record after prefix compression, and its share of the file's index and filter.</summary>
    private const int OverheadBytes = 24;

    public static long OfVersion(ReadOnlySpan<byte> version) =>
        version.IsEmpty ? 0 : OverheadBytes + StoredVersion.CompleteLengthOf(version);

    /// <summary>Returns 0 unless the version is that of an existing key.</summary>
    public static long OfKey(ReadOnlySpan<byte> version) => StoredVersion.Exists(version) ? OfVersion(version) : 0;

    public static long OfChange(ReadOnlySpan<byte> key, ReadOnlySpan<byte> replaced) =>
        replaced.IsEmpty ? OverheadBytes + key.Length : OfVersion(replaced);

    public static long OfChange(StoredChange change) => OfChange(change.Key, change.Replaced);

    public static long OfAttachment(ReadOnlySpan<byte> userKey) => 1 + sizeof(long) + userKey.Length;

    /// <summary>Counts only the keyspaces whose growth commits report, so that a scan agrees with them. The others stay small.</summary>
    public static long OfRecord(ReadOnlySpan<byte> storeKey, ReadOnlySpan<byte> value) => storeKey[0] switch
    {
        KeyLayout.Current or KeyLayout.Deleted => OfVersion(value),
        KeyLayout.Changes => OfChange(new StoredChange(value)),
        KeyLayout.Attachments or KeyLayout.Times => storeKey.Length + value.Length,
        _ => 0,
    };

    /// <summary>Like <see cref="OfRecord"/>, but returns 0 for the records that a compaction can remove.</summary>
    public static long OfKeyRecord(ReadOnlySpan<byte> storeKey, ReadOnlySpan<byte> value) => storeKey[0] switch
    {
        KeyLayout.Current => OfKey(value),
        KeyLayout.Attachments => OfRecord(storeKey, value),
        _ => 0,
    };
}
