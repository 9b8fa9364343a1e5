// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Raft.Backup.Bolt;

/// <param name="Entries">The entries, sorted by key. Each needs to be valid only until the next one is read.</param>
internal sealed record BoltBucket(string Name, IEnumerable<BoltElement> Entries, BoltSize Size)
{
    /// <summary>Creates a bucket whose entries are read twice, and must be the same both times.</summary>
    public BoltBucket(string name, IEnumerable<BoltElement> entries)
        : this(name, entries, entries.Aggregate(default(BoltSize), static (size, entry) => size.Add(entry)))
    {
    }
}

/// <summary>Writes a bbolt file sequentially.</summary>
/// <remarks>
/// The first pages refer to the root, which is the last page. Its position is calculated from the sizes of the buckets, with the most
/// padding that each node can need. Unused pages are free. Like etcd's own files, the file omits the freelist, and bbolt rebuilds it.
/// </remarks>
internal sealed class BoltWriter
{
    private const int PartBytes = 1 << 20;

    private readonly BoltBucket[] _buckets;
    private readonly BoltMeta _meta;
    private ArrayBufferWriter<byte> _part = new();
    private ArrayBufferWriter<byte> _previousPart = new();

    public BoltWriter(IEnumerable<BoltBucket> buckets)
    {
        _buckets = [.. buckets.OrderBy(static bucket => bucket.Name, StringComparer.Ordinal)];
        var root = BoltMeta.Copies + _buckets.Sum(static bucket => BoltTreeBuilder.GetPagesMax(bucket.Size));
        _meta = new(BoltPage.Bytes, root, BoltMeta.NoFreelist, PageCount: root + 1, Transaction: 0);
    }

    public long LengthBytes => _meta.PageCount * BoltPage.Bytes;

    /// <summary>Returns the file in parts of about a MiB. Each stays valid while the next one is read, but no longer.</summary>
    /// <exception cref="InvalidOperationException">A bucket does not have its stated size.</exception>
    public IEnumerable<ReadOnlyMemory<byte>> Encode()
    {
        _part.Write(_meta.Encode());
        _part.Write((_meta with { Transaction = 1 }).Encode());
        var nextId = (long)BoltMeta.Copies;
        var roots = new BoltTreeBuilder(_meta.Root, Write);
        foreach (var (name, entries, planned) in _buckets)
        {
            var (tree, size) = (new BoltTreeBuilder(nextId, Write), default(BoltSize));
            foreach (var entry in entries)
            {
                tree.Add(entry);
                size = size.Add(entry);
                if (_part.WrittenCount >= PartBytes)
                    yield return TakePart();
            }

            var header = new byte[BoltPage.BucketBytes];
            BinaryPrimitives.WriteInt64LittleEndian(header, tree.Complete());
            roots.Add(new(Encoding.UTF8.GetBytes(name), header, IsBucket: true));
            nextId = tree.NextId;
            if ((size.Count, size.Bytes) != (planned.Count, planned.Bytes) || nextId > _meta.Root)
                throw new InvalidOperationException($"The bucket '{name}' of the snapshot was planned with {planned}, but has {size}.");
        }

        for (; nextId < _meta.Root; nextId++)
        {
            Write(BoltPage.Bytes).Span.Clear();
            if (_part.WrittenCount >= PartBytes)
                yield return TakePart();
        }

        roots.Complete(); // the few buckets fit into one page
        yield return TakePart();
    }

    private Memory<byte> Write(int bytes)
    {
        var target = _part.GetMemory(bytes)[..bytes];
        _part.Advance(bytes);
        return target;
    }

    private ReadOnlyMemory<byte> TakePart()
    {
        (_part, _previousPart) = (_previousPart, _part);
        _part.ResetWrittenCount();
        return _previousPart.WrittenMemory;
    }
}
