// SPDX-License-Identifier: Apache-2.0

using static System.Buffers.Binary.BinaryPrimitives;

namespace Raft.Backup.Bolt;

internal enum BoltPageKind : ushort
{
    Branch = 0x01,
    Leaf = 0x02,
    Meta = 0x04,
}

/// <summary>An entry in a leaf page, or a reference from a branch page to a child and its first key.</summary>
/// <param name="IsBucket">Whether the value describes a bucket (see <see cref="BoltPage.BucketBytes"/>).</param>
internal readonly record struct BoltElement(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, bool IsBucket = false, long Child = 0)
{
    public int EncodedBytes => BoltPage.ElementBytes + Key.Length + Value.Length;
}

/// <summary>An element whose key and value are at an offset in the data of its node.</summary>
internal readonly record struct BoltSlot(int Offset, int KeyLength, int ValueLength, bool IsBucket, long Child);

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
internal sealed record BoltPage(BoltPageKind Kind, IReadOnlyList<BoltElement> Elements)
{
    /// <summary>The page size of written files.</summary>
    public const int Bytes = 4096;

    public const int HeaderBytes = 16;
    public const int ElementBytes = 16;

    /// <summary>The size of a bucket header: u64 root page, u64 sequence. If the root page is 0, the only leaf follows inline.</summary>
    public const int BucketBytes = 16;

    /// <summary>Returns the number of pages for a node, including overflow pages.</summary>
    public static int CountPages(int elements, int dataBytes) => (HeaderBytes + (elements * ElementBytes) + dataBytes + Bytes - 1) / Bytes;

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

        return new(kind, elements);
    }

    /// <summary>Fills the pages of a node.</summary>
    /// <param name="data">The keys and values of the elements.</param>
    public static void Encode(Span<byte> pages, long id, BoltPageKind kind, ReadOnlySpan<BoltSlot> slots, ReadOnlySpan<byte> data)
    {
        WriteInt64LittleEndian(pages, id);
        WriteUInt16LittleEndian(pages[8..], (ushort)kind);
        WriteUInt16LittleEndian(pages[10..], (ushort)slots.Length);
        WriteInt32LittleEndian(pages[12..], (pages.Length / Bytes) - 1);
        var (offset, dataStart) = (HeaderBytes, HeaderBytes + (slots.Length * ElementBytes));
        foreach (var slot in slots)
        {
            var fields = pages[offset..];
            if (kind == BoltPageKind.Leaf)
            {
                WriteInt32LittleEndian(fields, slot.IsBucket ? 1 : 0);
                fields = fields[sizeof(uint)..];
                WriteInt32LittleEndian(fields[8..], slot.ValueLength);
            }
            else
            {
                WriteInt64LittleEndian(fields[8..], slot.Child);
            }

            WriteInt32LittleEndian(fields, dataStart + slot.Offset - offset);
            WriteInt32LittleEndian(fields[4..], slot.KeyLength);
            offset += ElementBytes;
        }

        data.CopyTo(pages[dataStart..]);
        pages[(dataStart + data.Length)..].Clear();
    }

    private static InvalidDataException Damaged(long id) => new(id == 0 ? "An inline bucket is damaged." : $"Page {id} is damaged.");
}
