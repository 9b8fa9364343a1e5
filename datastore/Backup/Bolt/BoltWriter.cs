// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Text;

namespace Raft.Backup.Bolt;

/// <param name="Entries">The entries, sorted by key. Without an outline, they are enumerated twice and must be the same both times.</param>
/// <param name="Outline">Entries with the same keys and lengths.</param>
internal sealed record BoltBucket(string Name, IEnumerable<BoltElement> Entries, IEnumerable<BoltElement>? Outline = null);

/// <summary>
/// Writes a bbolt file sequentially. The first pages refer to the root, which is the last page, so the constructor lays out the
/// file once without encoding it.
/// </summary>
internal sealed class BoltWriter
{
    private const long FreelistId = BoltMeta.Copies;

    private readonly BoltBucket[] _buckets;
    private readonly BoltMeta _meta;

    public BoltWriter(IEnumerable<BoltBucket> buckets)
    {
        _buckets = [.. buckets.OrderBy(static bucket => bucket.Name, StringComparer.Ordinal)];
        var root = LayOut(isOutline: true).Last();
        _meta = new(BoltPage.Bytes, root.Id, FreelistId, root.Id + root.PageCount, Transaction: 0);
    }

    public long LengthBytes => _meta.PageCount * BoltPage.Bytes;

    public IEnumerable<byte[]> EncodePages()
    {
        yield return _meta.Encode();
        yield return (_meta with { Transaction = 1 }).Encode();
        yield return BoltPage.Create(FreelistId, BoltPageKind.Freelist);
        foreach (var page in LayOut(isOutline: false))
            yield return page.Encode();
    }

    private IEnumerable<BoltPage> LayOut(bool isOutline)
    {
        var nextId = FreelistId + 1;
        var headers = new List<BoltElement>();
        foreach (var (name, entries, outline) in _buckets)
        {
            var root = 0L;
            foreach (var page in BoltTreeBuilder.Build(isOutline ? outline ?? entries : entries, nextId))
            {
                (root, nextId) = (page.Id, page.Id + page.PageCount);
                yield return page;
            }

            var header = new byte[BoltPage.BucketBytes];
            BinaryPrimitives.WriteInt64LittleEndian(header, root);
            headers.Add(new(Encoding.UTF8.GetBytes(name), header, IsBucket: true));
        }

        foreach (var page in BoltTreeBuilder.Build(headers, nextId))
            yield return page;
    }
}
