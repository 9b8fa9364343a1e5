// SPDX-License-Identifier: Apache-2.0

using static System.Buffers.Binary.BinaryPrimitives;

namespace Raft.Backup.Bolt;

/// <summary>A meta page. A bbolt file starts with two of them; the one with the higher transaction ID is current.</summary>
/// <remarks>
/// After the page header: u32 magic, u32 version, u32 page size, u32 flags, u64 root page, u64 sequence, u64 freelist page, u64 page count,
/// u64 transaction ID, and the u64 FNV-1a checksum of these fields.
/// </remarks>
/// <param name="Root">The root page of the tree that lists the buckets.</param>
internal readonly record struct BoltMeta(int PageBytes, long Root, long Freelist, long PageCount, ulong Transaction)
{
    public const int Copies = 2;
    public const long NoFreelist = -1;
    public const int EncodedBytes = BoltPage.HeaderBytes + ChecksumOffset + sizeof(ulong);

    private const uint Magic = 0xED0CDAED;
    private const uint Version = 2;
    private const int ChecksumOffset = 56;

    public static bool HasMagic(ReadOnlySpan<byte> page) =>
        page.Length >= BoltPage.HeaderBytes + sizeof(uint) && ReadUInt32LittleEndian(page[BoltPage.HeaderBytes..]) == Magic;

    /// <exception cref="InvalidDataException">The page is damaged or has an unsupported version.</exception>
    public static BoltMeta Decode(ReadOnlySpan<byte> page)
    {
        var fields = page[BoltPage.HeaderBytes..];
        if (!HasMagic(page) || ReadUInt64LittleEndian(fields[ChecksumOffset..]) != Checksum(fields))
            throw new InvalidDataException("A bbolt meta page is damaged.");
        var (version, pageBytes) = (ReadUInt32LittleEndian(fields[4..]), ReadInt32LittleEndian(fields[8..]));
        if (version != Version)
            throw new InvalidDataException($"Unsupported bbolt format: expected version {Version}, got {version}.");
        if (pageBytes is < 512 or > 65536 || !int.IsPow2(pageBytes))
            throw new InvalidDataException($"Unsupported bbolt page size: expected a power of two from 512 to 65536, got {pageBytes}.");
        return new(
            pageBytes, ReadInt64LittleEndian(fields[16..]), ReadInt64LittleEndian(fields[32..]), ReadInt64LittleEndian(fields[40..]),
            ReadUInt64LittleEndian(fields[48..]));
    }

    /// <summary>Encodes the page. As in bbolt, the transaction ID determines which of the two copies it is.</summary>
    public byte[] Encode()
    {
        var page = new byte[BoltPage.Bytes];
        BoltPage.Encode(page, (long)(Transaction % Copies), BoltPageKind.Meta, [], []);
        var fields = page.AsSpan(BoltPage.HeaderBytes);
        WriteUInt32LittleEndian(fields, Magic);
        WriteUInt32LittleEndian(fields[4..], Version);
        WriteInt32LittleEndian(fields[8..], PageBytes);
        WriteInt64LittleEndian(fields[16..], Root);
        WriteInt64LittleEndian(fields[32..], Freelist);
        WriteInt64LittleEndian(fields[40..], PageCount);
        WriteUInt64LittleEndian(fields[48..], Transaction);
        WriteUInt64LittleEndian(fields[ChecksumOffset..], Checksum(fields));
        return page;
    }

    private static ulong Checksum(ReadOnlySpan<byte> fields)
    {
        var hash = 0xCBF29CE484222325;
        foreach (var value in fields[..ChecksumOffset])
            hash = (hash ^ value) * 0x100000001B3;
        return hash;
    }
}
