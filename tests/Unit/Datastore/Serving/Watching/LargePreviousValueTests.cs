// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests.Watching;

public sealed class LargePreviousValueTests
{
    private static readonly string Large = new('v', 5_000);

    [Fact]
    public void A_synced_watcher_receives_a_previous_value_that_is_compacted_before_the_dispatch()
    {
        using var fixture = new WatchFixture();
        fixture.Put("a", Large);
        var client = fixture.Open(new WatchCreateRequest { Key = Bytes("a"), PrevKv = true });
        fixture.Dispatches = false;
        fixture.Delete("a");
        fixture.Compact(fixture.Revision);

        fixture.Hub.Dispatch();

        fixture.CatchUp(client);
        Assert.Equal(Large, Assert.Single(client.Events).PrevKv.Value.ToStringUtf8());
    }

    [Fact]
    public void Previous_values_that_exceed_the_memory_cancel_only_the_watchers_that_ask_for_them()
    {
        using var fixture = new WatchFixture(new() { PublishedBytesMax = 1_000, PreviousBytesMax = 2_000 });
        fixture.Put("a", Large);
        var (plain, withPrevious) = (fixture.Open("a", 0), fixture.Open(new WatchCreateRequest { Key = Bytes("a"), PrevKv = true }));

        fixture.Delete("a");

        fixture.CatchUp(plain, withPrevious);
        Assert.Equal([3], plain.Revisions);
        Assert.Empty(withPrevious.Events);
        Assert.Equal((true, 4), (withPrevious.Messages[^1].IsCanceled, withPrevious.Messages[^1].CompactRevision));
    }
}
