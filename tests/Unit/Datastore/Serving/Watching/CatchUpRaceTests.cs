// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using Raft.Serving.Watching;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests.Watching;

/// <summary>
/// Tests writes and requests that arrive while the hub is reading history for unsynced watchers without holding its lock.
/// </summary>
public sealed class CatchUpRaceTests : IDisposable
{
    private readonly WatchFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void An_event_that_is_dispatched_during_catch_up_is_sent_once()
    {
        _fixture.PutMany("a", 1);
        var client = _fixture.Open("a", start: 1);

        // The view contains only the first put. The second put is dispatched to synced watchers before the watcher has caught up.
        _fixture.Disk.BeforeCursor = () => _fixture.PutMany("a", 1);
        Assert.True(_fixture.Hub.CatchUp());
        Assert.Null(_fixture.Disk.BeforeCursor);

        _fixture.PutMany("a", 1);
        _fixture.CatchUp(client);
        Assert.Equal([2, 3, 4], client.Revisions);
    }

    [Fact]
    public void A_watcher_that_is_created_during_catch_up_receives_all_events()
    {
        _fixture.PutMany("a", 3);
        var first = _fixture.Open("a", start: 2);
        WatchFixture.Client? second = null;
        _fixture.Disk.BeforeCursor = () => second = _fixture.Open("a", start: 2);
        Assert.True(_fixture.Hub.CatchUp());
        _fixture.CatchUp(first, second!);
        Assert.Equal([2, 3, 4], first.Revisions);
        Assert.Equal([2, 3, 4], second!.Revisions);
    }

    /// <summary>By the time a watcher is paused because its queue was full, the client may already have drained the queue.</summary>
    [Fact]
    public void Catch_up_does_not_stall_if_the_client_drains_the_queue_in_the_wake_callback()
    {
        using var fixture = new WatchFixture(new() { ChannelBytesMax = 100, CatchUpChangesMax = 10 });
        fixture.PutMany("a", 50);
        var events = 0;
        WatchChannel channel = null!;
        channel = fixture.Hub.OpenChannel(() =>
        {
            while (channel.TryTake(out var message))
                events += message.Events.Count;
        });
        channel.Create(new WatchCreateRequest { Key = Bytes("a"), StartRevision = 2 });
        for (var steps = 0; steps < 200; steps++)
            fixture.Hub.CatchUp();
        Assert.Equal(50, events);
    }

    [Fact]
    public void A_watcher_that_is_canceled_during_catch_up_receives_no_further_events()
    {
        _fixture.PutMany("a", 3);
        var (canceled, closed, open) = (_fixture.Open("a", 2), _fixture.Open("a", 2), _fixture.Open("a", 2));
        _fixture.Disk.BeforeCursor = () =>
        {
            canceled.Channel.Cancel(0);
            closed.Channel.Dispose();
        };
        _fixture.CatchUp(canceled, closed, open);
        Assert.Null(_fixture.Disk.BeforeCursor);
        Assert.True(canceled.Messages[^1].IsCanceled);
        Assert.Empty(canceled.Events);
        Assert.Empty(closed.Events);
        Assert.Equal([2, 3, 4], open.Revisions);
        Assert.Equal((1, 0, 0L), (_fixture.Hub.WatcherCount, _fixture.Hub.UnsyncedWatcherCount, _fixture.Hub.QueuedBytes));
    }
}
