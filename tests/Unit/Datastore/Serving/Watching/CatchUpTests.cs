// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.Protocol.Etcd;
using Raft.Serving.Watching;
using static Raft.KeyValue.Tests.TestCommands;
using static Raft.Protocol.Etcd.WatchCreateRequest.Types;

namespace Raft.Serving.Tests.Watching;

/// <summary>Tests how unsynced watchers share history reads to catch up.</summary>
public sealed class CatchUpTests
{
    private const int Changes = 400;
    private const int Channels = 40;

    [Fact]
    public void Reads_the_history_once_for_all_watchers_with_the_same_start_revision()
    {
        using var fixture = new WatchFixture(new() { CatchUpChangesMax = 30 });
        fixture.PutMany("a", Changes);
        var clients = Enumerable.Range(0, Channels).Select(_ => fixture.Open("a", start: 2)).ToList();
        fixture.CatchUp(clients);
        foreach (var client in clients)
            Assert.Equal(Revisions(2, Changes), client.Revisions);
        Assert.Equal(0, fixture.Hub.UnsyncedWatcherCount);
        Assert.InRange(fixture.Disk.ChangesVisited, Changes, Changes + (Changes / 10));
    }

    [Fact]
    public void Reads_the_history_at_most_three_times_for_watchers_with_different_start_revisions()
    {
        using var fixture = new WatchFixture(new() { CatchUpChangesMax = 7 });
        fixture.PutMany("a", Changes);
        var starts = Enumerable.Range(0, Channels).Select(number => 2 + (number * Changes / Channels));
        var clients = starts.Select(start => fixture.Open("unused", start)).ToList();
        fixture.CatchUp(clients);
        Assert.Equal(0, fixture.Hub.UnsyncedWatcherCount);

        // Every second step serves the longest-waiting group, which adds reads on top of the regular sweeps.
        Assert.InRange(fixture.Disk.ChangesVisited, Changes, 3 * Changes);
    }

    [Fact]
    public void Encodes_each_event_once_for_all_watchers_with_the_same_options()
    {
        using var fixture = new WatchFixture();
        fixture.PutMany("a", 2);
        var withPrevious = fixture.Open(new() { Key = Bytes("a"), StartRevision = 2, PrevKv = true });
        var clients = new[] { fixture.Open("a", 2), fixture.Open("a", 3), withPrevious };
        fixture.CatchUp(clients);
        var fields = clients.Select(client => client.Messages[^1].Events[^1]).ToList();
        Assert.Same(fields[0], fields[1]);
        Assert.NotSame(fields[0], fields[2]);
    }

    [Fact]
    public void Sends_the_events_that_match_the_keys_the_start_revision_and_the_filters()
    {
        using var fixture = new WatchFixture(new() { CatchUpChangesMax = 2 });
        fixture.PutMany("a", 3);
        fixture.Delete("a");
        fixture.PutMany("b", 1);
        fixture.PutMany("a", 1);
        var all = fixture.Open(new() { Key = Bytes("a"), RangeEnd = Bytes("c"), StartRevision = 1, PrevKv = true });
        var puts = fixture.Open(new() { Key = Bytes("a"), StartRevision = 4, Filters = { FilterType.Nodelete } });
        var deletes = fixture.Open(new() { Key = Bytes("a"), RangeEnd = Bytes("\0"), StartRevision = 2, Filters = { FilterType.Noput } });
        fixture.CatchUp(all, puts, deletes);
        Assert.Equal(["2", "3", "4", "", "6", "7"], all.Events.Select(change => change.Kv.Value.ToStringUtf8()));
        Assert.Equal(["", "2", "3", "4", "", ""], all.Events.Select(change => change.PrevKv?.Value.ToStringUtf8() ?? ""));
        Assert.Equal(["4", "7"], puts.Events.Select(change => change.Kv.Value.ToStringUtf8()));
        Assert.Equal((5, Event.Types.EventType.Delete), (Assert.Single(deletes.Events).Kv.ModRevision, deletes.Events[0].Type));
    }

    [Fact]
    public void A_slow_consumer_does_not_delay_other_watchers_and_resumes_at_its_own_revision()
    {
        using var fixture = new WatchFixture(new() { ChannelBytesMax = 500, CatchUpChangesMax = 10 });
        fixture.PutMany("a", Changes);
        var (slow, fast) = (fixture.Open("a", 2), fixture.Open("a", 2));
        fixture.CatchUp(fast);
        Assert.Equal(Revisions(2, Changes), fast.Revisions);
        Assert.Equal(1, fixture.Hub.UnsyncedWatcherCount);

        // The hub does not read events that do not fit into the slow consumer's queue.
        var visited = fixture.Disk.ChangesVisited;
        Assert.False(fixture.Hub.CatchUp());
        Assert.InRange(fixture.Hub.QueuedBytes, 500, 1000);
        Assert.Equal(visited, fixture.Disk.ChangesVisited);

        fixture.PutMany("a", 1);
        fixture.CatchUp(slow, fast);
        Assert.Equal(Revisions(2, Changes + 1), slow.Revisions);
        Assert.Equal(Revisions(2, Changes + 1), fast.Revisions);
    }

    [Fact]
    public void A_watcher_of_recent_revisions_does_not_wait_for_one_that_needs_the_entire_history()
    {
        using var fixture = new WatchFixture(new() { CatchUpChangesMax = 10 });
        fixture.PutMany("a", Changes);
        _ = fixture.Open("unused", start: 2);
        var near = fixture.Open("a", start: Changes - 1);
        for (var steps = 0; steps < 4; steps++)
            Assert.True(fixture.Hub.CatchUp());
        near.TakeIfWoken();
        Assert.Equal(Revisions(Changes - 1, 3), near.Revisions);
        Assert.Equal(1, fixture.Hub.UnsyncedWatcherCount);
    }

    [Fact]
    public void A_steady_stream_of_new_watchers_does_not_starve_an_unsynced_watcher()
    {
        using var fixture = new WatchFixture(new() { CatchUpChangesMax = 10 });
        fixture.PutMany("a", Changes);
        var first = fixture.Open("a", start: 2);
        var steps = 0;
        for (; first.Events.Count < Changes && steps < 10_000; steps++)
        {
            _ = fixture.Open("unused", start: 2);
            Assert.True(fixture.Hub.CatchUp());
            first.TakeIfWoken();
        }

        Assert.InRange(steps, Changes / 10, Changes / 4);
    }

    [Fact]
    public void Cancels_only_the_watchers_that_need_compacted_revisions()
    {
        using var fixture = new WatchFixture(new() { ChannelBytesMax = 500, CatchUpChangesMax = 10 });
        fixture.PutMany("a", Changes);
        var (slow, late) = (fixture.Open("a", 2), fixture.Open("a", start: 300));
        Assert.True(fixture.Hub.CatchUp());
        Assert.True(fixture.Hub.CatchUp());
        fixture.Compact(200);
        fixture.CatchUp(slow, late);
        var canceled = Assert.Single(slow.Messages, message => message.IsCanceled);
        Assert.Same(slow.Messages[^1], canceled);
        Assert.Equal(200, canceled.CompactRevision);
        Assert.Equal(Revisions(2, slow.Events.Count), slow.Revisions);
        Assert.InRange(slow.Events.Count, 1, 197);
        Assert.Equal(Revisions(300, Changes - 298), late.Revisions);
        Assert.Equal(1, fixture.Hub.WatcherCount);
    }

    /// <summary>Without the cancellation, the watcher would keep waiting at a revision from before the restore and miss events.</summary>
    [Fact]
    public void Cancels_a_watcher_that_resumes_at_a_revision_before_a_restore()
    {
        using var fixture = new WatchFixture();
        fixture.PutMany("a", 3);
        fixture.ResetForRestore(revisionBump: 100);
        var (before, after) = (fixture.Open("a", start: 60), fixture.Open("a", start: 105));
        fixture.CatchUp(before, after);
        Assert.Equal((true, 104), (before.Messages[^1].IsCanceled, before.Messages[^1].CompactRevision));
        Assert.DoesNotContain(after.Messages, message => message.IsCanceled);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_raise_cancels_only_the_watchers_whose_start_it_skips(bool dispatchesEachCommit)
    {
        using var fixture = new WatchFixture();
        fixture.PutMany("a", 3);
        var (current, skipped, later) = (fixture.Open("a", start: 0), fixture.Open("a", start: 60), fixture.Open("a", start: 101));

        fixture.Dispatches = dispatchesEachCommit;
        fixture.Raise(100);
        fixture.PutMany("a", 1);
        fixture.Hub.Dispatch();
        fixture.CatchUp(current, skipped, later);

        Assert.Equal((true, 100), (skipped.Messages[^1].IsCanceled, skipped.Messages[^1].CompactRevision));
        Assert.Empty(skipped.Revisions);
        Assert.Equal([101], current.Revisions);
        Assert.Equal([101], later.Revisions);
    }

    [Fact]
    public void Sends_a_requested_progress_notification_when_all_watchers_have_caught_up()
    {
        using var fixture = new WatchFixture(new() { CatchUpChangesMax = 1 });
        fixture.PutMany("a", 5);
        var client = fixture.Open("unused", start: 2);
        client.Channel.RequestProgress();
        client.TakeIfWoken();
        Assert.Single(client.Messages);
        fixture.CatchUp(client);
        Assert.Equal((WatchMessage.NoWatch, 6), (client.Messages[^1].WatchId, client.Messages[^1].Revision));
    }

    [Fact]
    public void Corrupt_history_fails_only_the_channels_that_read_it()
    {
        using var fixture = new WatchFixture();
        fixture.PutMany("a", 3);
        fixture.Corrupt(KeyLayout.ChangeKey(new(3, 0)), [0xFF]);
        var (synced, unsynced) = (fixture.Open("a", 0), fixture.Open("a", 2));
        fixture.CatchUp(synced);
        Assert.Throws<InvalidDataException>(unsynced.TakeIfWoken);
        unsynced.Channel.Dispose();
        fixture.PutMany("a", 1);
        fixture.CatchUp(synced);
        Assert.Equal([5], synced.Revisions);
    }

    /// <summary>
    /// Regression test: for a key with a long history, each event took about twenty lookups, because an event's version is stored only in
    /// the next change to that key.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    public void Catching_up_with_PrevKv_needs_few_point_lookups(int keys)
    {
        using var fixture = new WatchFixture(new() { CatchUpChangesMax = 10 });
        for (var round = 0; round < Changes / keys; round++)
        {
            for (var key = 0; key < keys; key++)
                fixture.PutMany($"a{key}", 1);
        }

        var client = fixture.Open(new() { Key = Bytes("a"), RangeEnd = Bytes("b"), StartRevision = 2, PrevKv = true });
        fixture.CatchUp(client);
        Assert.Equal(Revisions(2, Changes), client.Revisions);
        Assert.All(client.Events, change => Assert.Equal($"{change.Kv.ModRevision}", change.Kv.Value.ToStringUtf8()));
        Assert.All(client.Events.Skip(keys), change => Assert.Equal($"{change.Kv.ModRevision - keys}", change.PrevKv.Value.ToStringUtf8()));
        Assert.InRange(fixture.Disk.ChangesLookedUp, 0, Changes / 10);
        Assert.InRange(fixture.Disk.ChangesVisited, Changes, 4 * Changes);
    }

    /// <summary>Regression test: each step scanned far ahead for the next changes to its keys, although lookups were short.</summary>
    [Theory]
    [InlineData("put put", 1.1)]
    [InlineData("put delete", 1.1)]
    [InlineData("put put delete", 1.1)]
    [InlineData("put put put put", 6.5)]
    public void Scans_little_further_than_its_changes_if_many_keys_change_rarely(string rounds, double visitsPerChange)
    {
        using var fixture = new WatchFixture(new() { CatchUpChangesMax = 20 });

        var changes = Replay(fixture, rounds.Split(' '), keys: 1_000);

        Assert.InRange(fixture.Disk.ChangesVisited, changes, visitsPerChange * changes);
        Assert.InRange(fixture.Disk.ChangesLookedUp, 0, 1.5 * changes);
    }

    /// <summary>Regression test: the scan ended just before the last keys of each step, which then needed the longest lookups.</summary>
    [Fact]
    public void Scans_for_all_versions_if_the_keys_change_often()
    {
        const int Keys = 300;
        using var fixture = new WatchFixture(new() { CatchUpChangesMax = 200 });

        Replay(fixture, [.. Enumerable.Repeat("put", 30)], Keys);

        Assert.InRange(fixture.Disk.ChangesLookedUp, 0, Keys);
    }

    /// <summary>Changes each key once in each round, and checks the events that a watcher then receives. Returns their number.</summary>
    private static int Replay(WatchFixture fixture, string[] rounds, int keys)
    {
        foreach (var operation in rounds)
        {
            for (var key = 0; key < keys; key++)
            {
                if (operation == "put")
                    fixture.PutMany($"a{key}", 1);
                else
                    fixture.Delete($"a{key}");
            }
        }

        var client = fixture.Open(new() { Key = Bytes("a"), RangeEnd = Bytes("b"), StartRevision = 2 });
        fixture.CatchUp(client);
        Assert.Equal(Revisions(2, rounds.Length * keys), client.Revisions);
        Assert.All(
            client.Events.Where(static change => change.Type == Event.Types.EventType.Put),
            static put => Assert.Equal($"{put.Kv.ModRevision}", put.Kv.Value.ToStringUtf8()));
        return client.Events.Count;
    }

    private static IEnumerable<long> Revisions(long first, int count) => Enumerable.Range(0, count).Select(at => first + at);
}
