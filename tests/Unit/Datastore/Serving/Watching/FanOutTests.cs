// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using Raft.Protocol.Etcd;
using Raft.Serving.Watching;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests.Watching;

/// <summary>Verifies that the memory for one revision does not grow with the product of its events and its watchers.</summary>
public sealed class FanOutTests
{
    private const int Events = 100;
    private const int Channels = 50;

    private static WatchCreateRequest Prefix => new() { Key = Bytes("k"), RangeEnd = Bytes("l") };

    [Fact]
    public void Sends_a_large_revision_to_a_few_watchers_at_a_time()
    {
        const int WatchersPerStep = 5;
        using var fixture = new WatchFixture(new WatchLimits { MatchesMax = WatchersPerStep * Events });
        var clients = Enumerable.Range(0, Channels).Select(_ => fixture.Open(Prefix)).ToList();
        clients.Add(fixture.Open("k00099", start: 0));

        fixture.PutInOneRevision(Events);
        do
        {
            var before = clients.Sum(static client => client.Events.Count);
            clients.ForEach(static client => client.TakeIfWoken());
            Assert.InRange(clients.Sum(static client => client.Events.Count) - before, 0, WatchersPerStep * Events);
        }
        while (fixture.Hub.CatchUp());

        Assert.All(clients[..^1], static client => Assert.Equal([0, Events], client.Messages.Select(message => message.Events.Count)));
        Assert.Single(clients[^1].Events);
        Assert.Equal(0, fixture.Hub.UnsyncedWatcherCount);
    }

    [Fact]
    public void Only_a_stream_that_wide_changes_alone_have_reached_is_woken_as_part_of_a_fleet()
    {
        const int Fleet = WatchLimits.NarrowWatchersMax + 1;
        using var fixture = new WatchFixture { Dispatches = false };
        List<int> narrow = [], wide = [];
        var channels = Enumerable.Range(0, Fleet).Select(number =>
        {
            var channel = fixture.Hub.OpenChannel(() => narrow.Add(number), () => wide.Add(number));
            channel.Create(new() { Key = Bytes($"own{number}") });
            channel.Create(new() { Key = Bytes("shared") });
            return channel;
        }).ToList();
        narrow.Clear();

        fixture.Put("shared", "value");
        fixture.Put("own7", "value");
        fixture.Put("shared", "value");
        fixture.Hub.Dispatch();

        Assert.Equal([7], narrow);
        Assert.Equal(Enumerable.Range(0, Fleet).Except([7]), wide.Order());

        // A progress notification does not wait for the fleet's turn, and follows the events that do.
        channels[3].RequestProgress();
        Assert.Equal([7, 3], narrow);
        List<(long, int)> messages = [];
        while (channels[3].TryTake(out var message))
            messages.Add((message.WatchId, message.Events.Count));
        Assert.Equal([(0, 0), (1, 0), (1, 2), (WatchMessage.NoWatch, 0)], messages);
    }

    [Fact]
    public void A_periodic_progress_notification_first_sends_the_events_that_wait()
    {
        using var fixture = new WatchFixture { Dispatches = false };
        var client = fixture.Open(new WatchCreateRequest { Key = Bytes("k"), ProgressNotify = true });
        fixture.Put("k", "value");

        client.Channel.SendProgress();

        client.TakeIfWoken();
        Assert.Equal([fixture.Revision], client.Revisions);
    }

    [Fact]
    public void Sends_a_revision_that_exceeds_the_match_limit_to_a_single_watcher()
    {
        using var fixture = new WatchFixture(new WatchLimits { MatchesMax = Events / 10 });
        var client = fixture.Open(Prefix);

        fixture.PutInOneRevision(Events);
        fixture.CatchUp(client);

        Assert.Equal(Events, client.Events.Count);
    }

    [Fact]
    public void Fails_channels_instead_of_queuing_more_than_the_event_limit()
    {
        const int Accepted = 3;
        using var fixture = new WatchFixture(
            new WatchLimits { QueuedEventsMax = Accepted * Events, ReducedChannelEventsMax = Events / 2 });
        var clients = Enumerable.Range(0, Channels).Select(_ => fixture.Open(Prefix)).ToList();
        var singleKey = fixture.Open("k00000", start: 0);

        fixture.PutInOneRevision(Events);
        fixture.Put("k00000", "later");
        clients.ForEach(static client => client.Channel.RequestProgress());
        fixture.CatchUp(singleKey);

        Assert.Equal(2, singleKey.Events.Count);
        Assert.All(clients, static client => Assert.Throws<WatchOverloadException>(client.TakeIfWoken));
        Assert.All(clients[..Accepted], static client => Assert.Equal(Events, client.Events.Count));

        // A later event or a progress notification would make the client resume after the missing revision.
        Assert.All(clients[Accepted..], static client => Assert.True(Assert.Single(client.Messages).IsCreated));
    }

    [Fact]
    public void The_event_limit_counts_all_watchers_of_a_channel()
    {
        using var fixture = new WatchFixture(new WatchLimits { QueuedEventsMax = Events, ReducedChannelEventsMax = 2 * Events });
        var client = fixture.Open(Prefix);
        for (var count = 0; count < 10; count++)
            client.Channel.Create(Prefix);

        fixture.PutInOneRevision(Events);

        Assert.Throws<WatchOverloadException>(client.TakeIfWoken);
        Assert.Equal(2 * Events, client.Events.Count);
    }

    [Fact]
    public void A_watcher_does_not_keep_sent_events_in_memory()
    {
        using var fixture = new WatchFixture();
        var client = fixture.Open(Prefix);
        fixture.PutInOneRevision(Events);

        var sent = TakeLast(client.Channel);
        GC.Collect();

        Assert.False(sent.IsAlive);
        GC.KeepAlive(client);
    }

    [Fact]
    public void Clients_cannot_choose_IDs_with_the_same_hash()
    {
        var hashes = Enumerable.Range(0, 1000).Select(static i => IdComparer.Instance.GetHashCode(((long)i << 32) | (uint)i));

        Assert.InRange(hashes.Distinct().Count(), 990, 1000);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference TakeLast(WatchChannel channel)
    {
        var last = new WeakReference(null);
        while (channel.TryTake(out var message))
            last.Target = message;
        return last;
    }
}
