// SPDX-License-Identifier: Apache-2.0

using static System.Buffers.Binary.BinaryPrimitives;

namespace Raft.Backup.Bolt;

internal enum BoltPageKind : ushort
{
    Branch = 0x01,
    Leaf = 0x02,
    Meta = 0x04,
    Freelist = 0x10,
}

/// <summary>An entry in a leaf page, or a reference from a branch page to a child and its first key.</summary>
/// <param name="IsBucket">Whether the value describes a bucket (see <see cref="BoltPage.BucketBytes"/>).</param>
internal readonly record struct BoltElement(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, bool IsBucket = false, long Child = 0)
{
    public int EncodedBytes => BoltPage.ElementBytes + Key.Length + Value.Length;
}

/// <summary>A node of a B+ tree. If it does not fit into one page, it continues on the following overflow pages.</summary>
/// <remarks>
/// <code>
///   header           u64 page ID, u16 kind, u16 element count, u32 overflow page count
///   branch element   u32 key offset, u32 key length, u64 child page
///   leaf element     u32 flags, u32 key offset, u32 key length, u32 value length
/// </code>
/// The keys and values follow the last element; offsets are relative to their element. bbolt uses the machine's byte order. Only
/// little-endian files are supported.
/// </remarks>
internal sealed record BoltPage(long Id, BoltPageKind Kind, IReadOnlyList<BoltElement> Elements)
{
    /// <summary>The page size of written files.</summary>
    public const int Bytes = 4096;

    public const int HeaderBytes = 16;
    public const int ElementBytes = 16;

    /// <summary>The size of a bucket header: u64 root page, u64 sequence. If the root page is 0, the only leaf follows inline.</summary>
    public const int BucketBytes = 16;

    /// <summary>The number of pages that <see cref="Encode"/> fills, including overflow pages.</summary>
    public int PageCount => (HeaderBytes + Elements.Sum(static element => element.EncodedBytes) + Bytes - 1) / Bytes;

    /// <summary>Allocates pages and writes their header.</summary>
    public static byte[] Create(long id, BoltPageKind kind, int elements = 0, int pages = 1)
    {
        var page = new byte[pages * Bytes];
        WriteInt64LittleEndian(page, id);
        WriteUInt16LittleEndian(page.AsSpan(8), (ushort)kind);
        WriteUInt16LittleEndian(page.AsSpan(10), (ushort)elements);
        WriteInt32LittleEndian(page.AsSpan(12), pages - 1);
        return page;
    }

    public static long ReadPageCount(ReadOnlySpan<byte> header) => 1L + ReadUInt32LittleEndian(header[12..]);

    /// <summary>Decodes a branch or leaf page. The elements refer to the given memory.</summary>
    /// <param name="id">The ID that the header must contain; 0 for an inline page.</param>
    /// <exception cref="InvalidDataException">The page is damaged.</exception>
    public static BoltPage Decode(long id, ReadOnlyMemory<byte> page)
    {
        var bytes = page.Span;
        if (bytes.Length < HeaderBytes || ReadInt64LittleEndian(bytes) != id)
            throw Damaged(id);
        var (kind, count) = ((BoltPageKind)ReadUInt16LittleEndian(bytes[8..]), ReadUInt16LittleEndian(bytes[10..]));
        var isLeaf = kind == BoltPageKind.Leaf;
        long end = HeaderBytes + (count * ElementBytes);
        if (end > bytes.Length || !(isLeaf || (kind == BoltPageKind.Branch && count > 0)))
            throw Damaged(id);

        var elements = new BoltElement[count];
        for (var i = 0; i < count; i++)
        {
            var offset = HeaderBytes + (i * ElementBytes);
            var fields = bytes[(isLeaf ? offset + sizeof(uint) : offset)..];
            var keyStart = offset + ReadUInt32LittleEndian(fields);
            var keyEnd = keyStart + ReadUInt32LittleEndian(fields[4..]);
            var valueEnd = keyEnd + (isLeaf ? ReadUInt32LittleEndian(fields[8..]) : 0);

            // Require contiguous elements, as bbolt writes them. Overlapping elements would let a small file expand to a large amount of
            // data.
            if (keyStart != end || valueEnd > bytes.Length)
                throw Damaged(id);
            elements[i] = new(
                page[(int)keyStart..(int)keyEnd], page[(int)keyEnd..(int)valueEnd], IsBucket: isLeaf && (bytes[offset] & 1) != 0,
                Child: isLeaf ? 0 : ReadInt64LittleEndian(fields[8..]));
            end = valueEnd;
        }

        return new(id, kind, elements);
    }

    public byte[] Encode()
    {
        var page = Create(Id, Kind, Elements.Count, PageCount);
        var (offset, end) = (HeaderBytes, HeaderBytes + (Elements.Count * ElementBytes));
        foreach (var (key, value, isBucket, child) in Elements)
        {
            var fields = page.AsSpan(offset);
            if (Kind == BoltPageKind.Leaf)
            {
                WriteInt32LittleEndian(fields, isBucket ? 1 : 0);
                fields = fields[sizeof(uint)..];
                WriteInt32LittleEndian(fields[8..], value.Length);
            }
            else
            {
                WriteInt64LittleEndian(fields[8..], child);
            }

            WriteInt32LittleEndian(fields, end - offset);
            WriteInt32LittleEndian(fields[4..], key.Length);
            key.CopyTo(page.AsMemory(end));
            value.CopyTo(page.AsMemory(end + key.Length));
            (offset, end) = (offset + ElementBytes, end + key.Length + value.Length);
        }

        return page;
    }

    private static InvalidDataException Damaged(long id) => new(id == 0 ? "An inline bucket is damaged." : $"Page {id} is damaged.");
}
