// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Layout;

/// <summary>
/// Reads a history record without copying it. The record consists of a flags byte, followed by the replaced version, which also contains
/// the key. If the change did not replace a version, the key follows instead.
/// </summary>
internal readonly ref struct StoredChange
{
    private const byte DeleteFlag = 1;
    private const byte IndexedFlag = 2;
    private const byte ReplacesFlag = 4;

    private readonly byte _flags;
    private readonly ReadOnlySpan<byte> _content;

    public StoredChange(ReadOnlySpan<byte> record)
    {
        if (record.IsEmpty || record[0] > (DeleteFlag | IndexedFlag | ReplacesFlag))
            throw new InvalidDataException("A change in the history is corrupt.");
        _flags = record[0];
        _content = record[1..];
    }

    /// <summary>Whether the change deleted the key. Otherwise, it was a put.</summary>
    public bool IsDelete => (_flags & DeleteFlag) != 0;

    /// <summary>Whether the history index contains the change.</summary>
    public bool IsIndexed => (_flags & IndexedFlag) != 0;

    /// <summary>
    /// The replaced version (see <see cref="StoredVersion"/>), which can be a tombstone. Empty if the key did not exist or its earlier
    /// versions were compacted.
    /// </summary>
    public ReadOnlySpan<byte> Replaced => (_flags & ReplacesFlag) != 0 ? _content : default;

    public ReadOnlySpan<byte> Key => (_flags & ReplacesFlag) != 0 ? new StoredPair(StoredVersion.PairOf(_content)).Key : _content;

    /// <summary>Returns the record of the same change, as if the key had had no earlier version.</summary>
    public byte[] WithoutReplaced() => [(byte)(_flags & ~ReplacesFlag), .. Key];

    /// <summary>Returns <see cref="Replaced"/> as a slice of the record, without copying it.</summary>
    public static ReadOnlyMemory<byte> ReplacedBy(ReadOnlyMemory<byte> record) =>
        new StoredChange(record.Span).Replaced.IsEmpty ? default : record[1..];

    public static int EncodedLength(ReadOnlySpan<byte> key, ReadOnlySpan<byte> replaced) =>
        1 + (replaced.IsEmpty ? key.Length : replaced.Length);

    public static void Encode(Span<byte> target, ReadOnlySpan<byte> key, ReadOnlySpan<byte> replaced)
    {
        target[0] = replaced.IsEmpty ? (byte)0 : ReplacesFlag;
        (replaced.IsEmpty ? key : replaced).CopyTo(target[1..]);
    }

    public static void SetFlags(Span<byte> record, bool isDelete, bool isIndexed) =>
        record[0] |= (byte)((isDelete ? DeleteFlag : 0) | (isIndexed ? IndexedFlag : 0));
}
