// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Collections;
using System.Text;

namespace Raft.Backup.Bolt;

/// <summary>
/// Reads the top-level buckets of an untrusted bbolt file, and throws <see cref="InvalidDataException"/> if the file is malformed. A
/// traversal visits each page at most once, so its duration is linear in the size of the file.
/// </summary>
internal sealed class BoltReader
{
    /// <summary>
    /// Maximum node size in bytes, which bounds each allocation. A leaf holds up to four large values, and etcd recommends at most 10 MiB
    /// for each.
    /// </summary>
    private const int NodeBytesMax = 128 * 1024 * 1024;

    private readonly Stream _file;
    private readonly CancellationToken _cancellationToken;
    private readonly BoltMeta _meta;

    /// <param name="file">A seekable stream. Bytes after the last page are ignored.</param>
    public BoltReader(Stream file, CancellationToken cancellationToken)
    {
        (_file, _cancellationToken) = (file, cancellationToken);

        // Unlike bbolt, require both meta pages to be intact. Ignoring a damaged one could silently import an earlier state.
        var first = BoltMeta.Decode(ReadBytes(0, BoltMeta.EncodedBytes));
        var second = BoltMeta.Decode(ReadBytes(first.PageBytes, BoltMeta.EncodedBytes));
        _meta = second.Transaction > first.Transaction ? second : first;
        var pages = Math.Min(file.Length / _meta.PageBytes, int.MaxValue);
        if (_meta.PageCount < 0 || _meta.PageCount > pages)
            throw new InvalidDataException($"The file is truncated: expected {_meta.PageCount} pages, got {pages}.");
    }

    /// <summary>Returns the entries of a bucket, sorted by key, or null if the bucket does not exist.</summary>
    public IEnumerable<BoltElement>? FindBucket(string name)
    {
        var bucket = RequireSorted(ReadTree(_meta.Root)).FirstOrDefault(entry => Ascii.Equals(entry.Key.Span, name));
        if (bucket.Key.IsEmpty)
            return null;
        if (!bucket.IsBucket || bucket.Value.Length < BoltPage.BucketBytes)
            throw new InvalidDataException($"The header of the bucket '{name}' is damaged.");
        var root = BinaryPrimitives.ReadInt64LittleEndian(bucket.Value.Span);
        if (root != 0)
            return RequireSorted(ReadTree(root));
        return BoltPage.Decode(0, bucket.Value[BoltPage.BucketBytes..]) is { Kind: BoltPageKind.Leaf } inline
            ? RequireSorted(inline.Elements)
            : throw new InvalidDataException($"The inline bucket '{name}' is not a leaf.");
    }

    private static IEnumerable<BoltElement> RequireSorted(IEnumerable<BoltElement> entries)
    {
        var previous = ReadOnlyMemory<byte>.Empty;
        foreach (var entry in entries)
        {
            if (entry.Key.Span.SequenceCompareTo(previous.Span) <= 0)
                throw new InvalidDataException("The keys of a bucket are not sorted.");
            previous = entry.Key;
            yield return entry;
        }
    }

    private IEnumerable<BoltElement> ReadTree(long root)
    {
        var claimed = new BitArray((int)_meta.PageCount);
        var pending = new Stack<long>([Claim(root, claimed)]);
        while (pending.TryPop(out var id))
        {
            var page = ReadPage(id, claimed);
            if (page.Kind == BoltPageKind.Leaf)
            {
                foreach (var entry in page.Elements)
                    yield return entry;
            }
            else
            {
                foreach (var element in page.Elements.Reverse())
                    pending.Push(Claim(element.Child, claimed));
            }
        }
    }

    private BoltPage ReadPage(long id, BitArray claimed)
    {
        _cancellationToken.ThrowIfCancellationRequested();
        var offset = id * _meta.PageBytes;
        var pages = BoltPage.ReadPageCount(ReadBytes(offset, BoltPage.HeaderBytes));
        if (pages * _meta.PageBytes > NodeBytesMax)
            throw new InvalidDataException($"Page {id} has {pages * _meta.PageBytes} bytes; at most {NodeBytesMax} are supported.");
        for (var overflow = 1; overflow < pages; overflow++)
            Claim(id + overflow, claimed);
        return BoltPage.Decode(id, ReadBytes(offset, (int)pages * _meta.PageBytes));
    }

    private static long Claim(long id, BitArray claimed)
    {
        if (id < BoltMeta.Copies || id >= claimed.Length || claimed[(int)id])
            throw new InvalidDataException($"Page {id} is out of range or referenced twice.");
        claimed[(int)id] = true;
        return id;
    }

    private byte[] ReadBytes(long offset, int length)
    {
        var bytes = new byte[length];
        _file.Position = offset;
        return _file.ReadAtLeast(bytes, length, throwOnEndOfStream: false) == length
            ? bytes
            : throw new InvalidDataException($"The file is truncated: expected at least {offset + length} bytes, got {_file.Length}.");
    }
}
