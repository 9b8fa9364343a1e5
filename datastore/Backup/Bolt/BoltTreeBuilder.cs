// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Runtime.InteropServices;

namespace Raft.Backup.Bolt;

/// <summary>The size of the entries of a tree.</summary>
/// <param name="Bytes">The total <see cref="BoltElement.EncodedBytes"/>.</param>
internal readonly record struct BoltSize(long Count, long Bytes, int KeyBytesMax)
{
    public BoltSize Add(BoltElement entry) => new(Count + 1, Bytes + entry.EncodedBytes, Math.Max(KeyBytesMax, entry.Key.Length));
}

/// <summary>
/// Builds a B+ tree bottom-up from sorted entries, and keeps about one node per level in memory. Nodes get consecutive pages in the order
/// of their completion, so children precede their parent and the root is last.
/// </summary>
/// <param name="write">Returns the memory for the next pages.</param>
internal sealed class BoltTreeBuilder(long firstId, Func<int, Memory<byte>> write)
{
    /// <summary>
    /// The size at which a leaf is complete. A large one wastes little of its last page, and bbolt splits it when it changes it.
    /// </summary>
    private const int LeafBytes = 64 << 10;

    /// <summary>The size at which a branch is complete. With short keys, it fills one page.</summary>
    private const int BranchBytes = BoltPage.Bytes - 64;

    /// <summary>Minimum number of elements per node. bbolt panics during a later deletion if a branch has only one child.</summary>
    private const int ElementsMin = 2;

    /// <summary>The elements that are not yet part of a node, starting with the leaf level.</summary>
    private readonly List<Level> _levels = [new()];

    /// <summary>The first page after those that have been written.</summary>
    public long NextId { get; private set; } = firstId;

    /// <summary>Returns the most pages that a tree can need in any order of its entries. That is up to 7% above their size.</summary>
    public static long GetPagesMax(BoltSize size, int height = 0)
    {
        var nodes = Math.Clamp(size.Count / ElementsMin, 1, (size.Bytes / GetNodeBytes(height)) + 1);
        var pages = (size.Bytes + (nodes * (BoltPage.HeaderBytes + BoltPage.Bytes - 1))) / BoltPage.Bytes;
        var parents = size with { Count = nodes, Bytes = nodes * (BoltPage.ElementBytes + size.KeyBytesMax) };
        return nodes == 1 ? pages : pages + GetPagesMax(parents, height + 1);
    }

    /// <summary>Copies an entry into the tree.</summary>
    public void Add(BoltElement entry) => Add(0, entry);

    /// <summary>Writes the remaining nodes. Returns the page of the root.</summary>
    public long Complete()
    {
        for (var height = 0; ; height++)
        {
            var (id, isRoot) = (NextId, height == _levels.Count - 1);
            CompleteNode(height, _levels[height].Slots.Count, isRoot);
            if (isRoot)
                return id;
        }
    }

    private static int GetNodeBytes(int height) => height == 0 ? LeafBytes : BranchBytes;

    private void Add(int height, BoltElement element)
    {
        if (height == _levels.Count)
            _levels.Add(new());
        var level = _levels[height];
        level.Slots.Add(new(level.Data.WrittenCount, element.Key.Length, element.Value.Length, element.IsBucket, element.Child));
        level.Data.Write(element.Key.Span);
        level.Data.Write(element.Value.Span);

        // Hold back some elements, so that the last node of the level has enough.
        var count = level.Slots.Count - ElementsMin;
        if (count >= ElementsMin && level.Slots[count].Offset + (count * BoltPage.ElementBytes) >= GetNodeBytes(height))
            CompleteNode(height, count, isRoot: false);
    }

    private void CompleteNode(int height, int count, bool isRoot)
    {
        var (level, id) = (_levels[height], NextId);
        var slots = CollectionsMarshal.AsSpan(level.Slots);
        var data = level.Data.WrittenMemory;
        var end = count < slots.Length ? slots[count].Offset : data.Length;
        var pages = BoltPage.CountPages(count, end);
        var kind = height == 0 ? BoltPageKind.Leaf : BoltPageKind.Branch;
        BoltPage.Encode(write(pages * BoltPage.Bytes).Span, id, kind, slots[..count], data.Span[..end]);
        NextId += pages;
        if (!isRoot)
            Add(height + 1, new(data[..slots[0].KeyLength], default, Child: id));

        foreach (ref var slot in slots[count..])
            slot = slot with { Offset = slot.Offset - end };
        level.Slots.RemoveRange(0, count);
        level.Data.ResetWrittenCount();
        level.Data.Write(data.Span[end..]);
    }

    private sealed class Level
    {
        public List<BoltSlot> Slots { get; } = [];

        /// <summary>The keys and values, as they follow each other in a node.</summary>
        public ArrayBufferWriter<byte> Data { get; } = new();
    }
}
