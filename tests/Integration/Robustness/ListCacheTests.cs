// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Checks;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Robustness.Tests;

[Trait("Starts", "nothing")]
public sealed class ListCacheTests
{
    /// <summary>Revision 11 deletes a, revision 12 creates c, and revision 13 changes b.</summary>
    private static readonly WatchResponse Changes = new()
    {
        Header = new() { Revision = 13 },
        Events =
        {
            new Event { Type = Event.Types.EventType.Delete, Kv = Written("a", 11) },
            new Event { Kv = Written("c", 12) },
            new Event { Kv = Written("b", 13) },
        },
    };

    private readonly ListCache _cache = new(10, [Written("a", 9), Written("b", 10)]);

    [Fact]
    public void Accepts_a_list_that_equals_the_changes_up_to_its_revision()
    {
        var list = List(12, Written("b", 10), Written("c", 12));
        _cache.Apply(Changes, lastRevision: 12);

        Assert.Null(ListCache.CheckShape(list));
        Assert.Null(_cache.Compare(list));
    }

    [Fact]
    public void Detects_a_header_that_names_another_revision_than_that_of_the_data()
    {
        _cache.Apply(Changes, lastRevision: 12);

        Assert.Contains("the cache has c from revision 12", _cache.Compare(List(12, Written("b", 10))));
        Assert.Contains("the list has it from revision 13", _cache.Compare(List(12, Written("b", 13), Written("c", 12))));
        Assert.Contains("already seen revision 12", _cache.Compare(List(11, Written("b", 10))));
    }

    [Fact]
    public void Detects_a_list_that_is_cut_short_or_repeats_a_key()
    {
        var whole = List(10, Written("a", 9), Written("b", 10));

        Assert.Contains("without a header", ListCache.CheckShape(new(whole) { Header = null }));
        Assert.Contains("after 2 of 3 keys", ListCache.CheckShape(new(whole) { Count = 3 }));
        Assert.Contains("repeated", ListCache.CheckShape(List(10, Written("a", 9), Written("a", 9))));
    }

    private static RangeResponse List(long revision, params Pair[] pairs) =>
        new() { Header = new() { Revision = revision }, Kvs = { pairs }, Count = pairs.Length };

    private static Pair Written(string key, long revision) => new() { Key = ByteString.CopyFromUtf8(key), ModRevision = revision };
}
