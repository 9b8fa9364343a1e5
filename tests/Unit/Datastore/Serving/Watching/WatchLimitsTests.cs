// SPDX-License-Identifier: Apache-2.0

using Raft.InMemory;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving.Watching;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests.Watching;

/// <summary>Tests the limits for clients that create too many watchers or do not read their events.</summary>
public sealed class WatchLimitsTests : IDisposable
{
    private const int ValueBytes = 10_000;
    private const int Puts = 100;

    private readonly ConcurrentStore _store = new(new InMemoryOrderedStore());

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Limits_the_number_of_watchers_per_channel()
    {
        var hub = new WatchHub(_store, new WatchLimits { ChannelWatchersMax = 2 });
        using var greedy = hub.OpenChannel(() => { });
        using var other = hub.OpenChannel(() => { });
        for (var count = 0; count < 3; count++)
            greedy.Create(new() { Key = Bytes("a") });
        other.Create(new() { Key = Bytes("a") });
        Assert.Equal(["", "", "etcdserver: too many requests"], Take(greedy).Select(message => message.CancelReason));
        Assert.Equal([""], Take(other).Select(message => message.CancelReason));

        greedy.Cancel(0);
        greedy.Create(new() { Key = Bytes("a") });
        Assert.Equal([true, false], Take(greedy).Select(message => message.IsCanceled));
        Assert.Equal(3, hub.WatcherCount);
    }

    [Fact]
    public void Limits_the_total_size_of_watched_keys()
    {
        var hub = new WatchHub(_store, new WatchLimits { WatchedBytesMax = 1000 });
        using var channel = hub.OpenChannel(() => { });
        channel.Create(new() { Key = Bytes(new string('a', 400)), RangeEnd = Bytes(new string('b', 400)) });
        channel.Create(new() { Key = Bytes(new string('a', 400)) });
        channel.Create(new() { Key = Bytes("a") });
        Assert.Equal(["", "etcdserver: too many requests", ""], Take(channel).Select(message => message.CancelReason));
        Assert.Equal(2, hub.WatcherCount);

        channel.Cancel(0);
        channel.Create(new() { Key = Bytes(new string('a', 400)) });
        Assert.Equal([true, false], Take(channel).Select(message => message.IsCanceled));
    }

    [Fact]
    public void Limits_the_total_size_of_unsent_events_without_blocking_active_consumers()
    {
        for (var count = 0; count < Puts; count++)
            PutLargeValue();
        const int Channels = 20;
        var limits = new WatchLimits { QueuedBytesMax = 2 * Puts * ValueBytes, ReducedChannelBytesMax = 2 * ValueBytes };
        var hub = new WatchHub(_store, limits);
        var unread = Enumerable.Range(0, Channels).Select(_ => hub.OpenChannel(() => { })).ToList();
        foreach (var channel in unread)
        {
            channel.Create(new() { Key = Bytes("a"), StartRevision = 1 });
            while (hub.CatchUp())
            {
            }
        }

        // Channels queue events freely until the total limit is reached. The per-channel limit is then lowered, and a channel above that
        // limit queues only the rest of the current revision.
        Assert.InRange(
            hub.QueuedBytes, limits.QueuedBytesMax, limits.QueuedBytesMax + (2 * Puts * ValueBytes) + (Channels * 4 * ValueBytes));

        using var reader = hub.OpenChannel(() => { });
        reader.Create(new() { Key = Bytes("a"), StartRevision = 1 });
        var events = 0;
        do
        {
            events += Take(reader).Sum(message => message.Events.Count);
        }
        while (hub.CatchUp());
        Assert.Equal(Puts, events);

        Assert.Equal(Puts, unread.Take(1).Sum(channel => Take(channel).Sum(message => message.Events.Count)));
        unread.ForEach(channel => channel.Dispose());
        Assert.Equal(0, hub.QueuedBytes);
    }

    [Fact]
    public void A_message_counts_as_unsent_until_the_next_one_is_dequeued()
    {
        PutLargeValue();
        var hub = new WatchHub(_store, new WatchLimits());
        using var channel = hub.OpenChannel(() => { });
        channel.Create(new() { Key = Bytes("a"), StartRevision = 1 });
        Assert.True(hub.CatchUp());
        Assert.True(channel.TryTake(out var created) && created.IsCreated);
        Assert.True(channel.TryTake(out _));
        Assert.InRange(hub.QueuedBytes, ValueBytes, 2 * ValueBytes);
        Assert.False(channel.TryTake(out _));
        Assert.Equal(0, hub.QueuedBytes);
    }

    private void PutLargeValue()
    {
        var transaction = _store.Begin();
        transaction.Apply(new Command { Put = new PutRequest { Key = Bytes("a"), Value = Bytes(new string('x', ValueBytes)) } });
        _store.Commit(transaction);
    }

    private static List<WatchMessage> Take(WatchChannel channel)
    {
        var messages = new List<WatchMessage>();
        while (channel.TryTake(out var message))
            messages.Add(message);
        return messages;
    }
}
