// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Backup.Bolt;
using Raft.InMemory;
using Raft.KeyValue;

namespace Raft.ServerComponents.Tests;

/// <summary>Tests malformed files that have a valid SHA-256 checksum, such as files crafted by an attacker.</summary>
public sealed class MalformedBoltTests
{
    private const int PageBytes = 4096;

    // Two meta pages and five small buckets precede the key bucket, which has two leaves with two entries each.
    private const int LeafPages = 17;
    private const int Leaf = 7;
    private const int Branch = Leaf + (2 * LeafPages);

    [Theory]
    [InlineData(1, 32, 3, "meta page is damaged")] // the root page
    [InlineData(Branch, 24, Branch, "referenced twice")] // the first child, which forms a cycle
    [InlineData(Branch, 40, Leaf, "referenced twice")] // the second child
    [InlineData(Branch, 31, 0x80, "out of range")] // the sign of the first child
    [InlineData(Leaf, 12, LeafPages, "referenced twice")] // the overflow count
    [InlineData(Leaf, 15, 0xFF, "are supported")] // the overflow count
    [InlineData(Leaf, 11, 0xFF, "Page 7 is damaged")] // the element count
    [InlineData(Leaf, 31, 0xFF, "Page 7 is damaged")] // the length of the first value
    [InlineData(Leaf, 55, 3, "invalid key-value pair")] // the first revision
    [InlineData(Leaf + LeafPages, 55, 2, "not sorted")] // the third revision
    public void Rejects_a_file_with_a_corrupted_byte(int page, int offset, byte value, string expected)
    {
        var store = new KeyValueStore(new InMemoryOrderedStore());
        var transaction = store.Begin();
        for (var i = 0; i < 4; i++)
            transaction.Apply(new() { Put = new() { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.CopyFrom(new byte[33000]) } });
        store.Commit(transaction);
        using var view = store.OpenView();
        var file = EtcdSnapshotExport.ReadChunks(view, static () => { }).SelectMany(chunk => chunk.Blob).ToArray();

        file[(page * PageBytes) + offset] = value;

        var error = Assert.Throws<InvalidDataException>(
            () => EtcdSnapshotImport.Run(new MemoryStream(file), new InMemoryOrderedStore(), CancellationToken.None));
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }
}
