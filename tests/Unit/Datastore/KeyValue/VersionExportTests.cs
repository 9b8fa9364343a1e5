// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.KeyValue.Tests;

public sealed class VersionExportTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(500)]
    [InlineData(1_000_000)]
    public void Lists_exactly_the_readable_versions_in_order_with_any_memory_budget(long bytesMax)
    {
        var (store, random) = (new TestStore(), new Random(1));
        for (var i = 0; i < 400; i++)
            store.Put(new string('k', 1 + random.Next(i % 2 == 0 ? 2 : 80)), $"{i}");
        store.Do<CompactionResponse>(new CompactionRequest { Revision = 300 });
        using var view = store.Store.OpenView();
        var readable = Enumerable.Range(300, 102)
            .SelectMany(revision => view.Range(new() { Key = Bytes("k"), RangeEnd = Bytes("l"), Revision = revision }).Response!.Kvs);

        var exported = view.Versions(bytesMax, static () => { }).Select(version => Pair.Parser.ParseFrom(version.Pair.Span));

        Assert.Equal(readable.Distinct().OrderBy(pair => pair.ModRevision), exported);
    }
}
