// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Logging.Abstractions;
using Raft.Consensus;
using Raft.Transport.Messages;
using static Raft.Transport.Tests.TestMessages;

namespace Raft.Transport.Tests;

public sealed class MessageLinkTests
{
    [Fact]
    public async Task Delivers_messages_in_order()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);
        await one.UntilConnectedAsync(Two);
        for (ulong i = 1; i <= 3000; i += 3)
        {
            one.Transport.Send([Heartbeat(i), Heartbeat(i + 1), Heartbeat(i + 2)]);
        }

        for (ulong i = 1; i <= 3000; i++)
        {
            Assert.Equal(i, (await two.Inbox.NextAsync()).Context);
        }
    }

    [Fact]
    public async Task Delivers_a_message_of_100_megabytes()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);
        await one.UntilConnectedAsync(Two);
        var data = new byte[100 * 1024 * 1024];
        new Random(1).NextBytes(data);
        one.Transport.Send([Append(5, data)]);
        var message = await two.Inbox.NextAsync();
        Assert.Equal(new EntryId(new(2), new(4)), message.Log);
        Assert.True(message.Entries.Single().Data.Span.SequenceEqual(data));
    }

    [Fact]
    public async Task Heartbeats_do_not_wait_for_large_append_requests()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);
        await one.UntilConnectedAsync(Two);
        var data = new byte[2 * 1024 * 1024];
        one.Transport.Send([.. Enumerable.Range(1, 30).Select(i => Append((ulong)i, data)), Heartbeat(99)]);
        var before = 0;
        while ((await two.Inbox.NextAsync()).Kind != MessageKind.HeartbeatRequest)
        {
            before++;
        }

        Assert.InRange(before, 0, 20);
    }

    [Fact]
    public async Task Reconnects_after_the_peer_restarts()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        var two = await TestPeer.StartAsync(Options(Two));
        var port = two.Port;
        one.SetPeers(two);
        await one.UntilConnectedAsync(Two);
        await two.DisposeAsync();
        await Until.TrueAsync("the member is reported as unreachable", () => !one.Inbox.UnreachableMembers.IsEmpty);
        await one.Log.UntilContainsAsync("Connection to peer 2222");

        await using var again = await TestPeer.StartAsync(Options(Two), port);
        await one.UntilConnectedAsync(Two);
        one.Transport.Send([Heartbeat(7)]);
        Assert.Equal(7UL, (await again.Inbox.NextAsync()).Context);
    }

    [Fact]
    public async Task Reports_a_refused_connection_only_if_every_peer_URL_refuses_it()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using (var two = await TestPeer.StartAsync(Options(Two)))
        {
            one.SetPeers((Two, ["http://127.0.0.1:1", two.Url]));
            await one.UntilConnectedAsync(Two);
            Assert.False(one.Inbox.RefusedConnection.Task.IsCompleted);
        }

        Assert.Equal(Two, await one.Inbox.RefusedConnection.Task.WaitAsync(TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public async Task An_incoming_connection_from_a_peer_cuts_the_reconnect_backoff_short()
    {
        var slow = Options(One) with { BackoffMin = TimeSpan.FromHours(1), BackoffMax = TimeSpan.FromHours(1) };
        await using var one = await TestPeer.StartAsync(slow);
        var two = await TestPeer.StartAsync(Options(Two));
        var port = two.Port;
        await two.DisposeAsync();
        one.SetPeers((Two, [$"http://127.0.0.1:{port}"]));
        await one.Log.UntilContainsAsync("(messages) failed");
        await one.Log.UntilContainsAsync("(appends) failed");

        await using var again = await TestPeer.StartAsync(Options(Two), port);
        again.SetPeers(one);
        await one.UntilConnectedAsync(Two);
    }

    [Fact]
    public async Task Tries_all_URLs_of_a_member()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers((Two, ["http://127.0.0.1:1", "not a url", two.Url]));
        await one.UntilConnectedAsync(Two);
        one.SetPeers((Two, ["http://127.0.0.1:1"]), (new(3), [two.Url]));
        await one.Log.UntilContainsAsync("the peer is member 2222, not 3");
    }

    [Fact]
    public async Task Drops_messages_if_the_queue_is_full()
    {
        using var silent = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        silent.Start();
        await using var one = await TestPeer.StartAsync(Options(One) with { QueuedMessagesMax = 10, QueuedBytesMax = 1000 });
        one.SetPeers((Two, [$"http://{silent.LocalEndpoint}"]));
        one.Transport.Send([.. Enumerable.Range(1, 10).Select(i => Heartbeat((ulong)i))]);
        Assert.Empty(one.Inbox.UnreachableMembers);
        one.Transport.Send([Heartbeat(11), Append(1, new byte[5000]), Append(2, new byte[10])]);
        Assert.Equal([Two, Two], one.Inbox.UnreachableMembers);
        one.Transport.Send([Heartbeat(1) with { To = new(77) }]); // messages to unknown members are dropped
    }

    [Fact]
    public async Task Members_of_different_clusters_reject_each_other()
    {
        await using var one = await TestPeer.StartAsync(Options(One, cluster: 0xAAA));
        await using var two = await TestPeer.StartAsync(Options(Two, cluster: 0xBBB));
        one.SetPeers(two);
        one.Transport.Send([Heartbeat(1)]);
        await two.Log.UntilContainsAsync("belongs to cluster bbb, not to aaa");
        await one.Log.UntilContainsAsync("belongs to cluster bbb, not to aaa");
        Assert.False(one.Transport.IsConnected(Two));
        Assert.Equal(0, two.Inbox.MessageCount);
    }

    [Fact]
    public async Task Rejects_a_removed_member_and_notifies_it_of_its_removal()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        two.Inbox.RemovedMembers[One] = true;
        one.SetPeers(two);
        Assert.Equal(Two, await one.Inbox.ReportedRemoval.Task.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));
        await one.Log.UntilContainsAsync("member 1111 has been removed from the cluster");
    }

    [Fact]
    public async Task Rejects_the_next_message_from_a_member_that_is_removed_while_connected()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);
        await one.UntilConnectedAsync(Two);
        two.Inbox.RemovedMembers[One] = true;
        one.Transport.Send([Heartbeat(1)]);
        await one.Inbox.ReportedRemoval.Task.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
        Assert.Equal(0, two.Inbox.MessageCount);
    }

    [Fact]
    public async Task Notifies_an_idle_member_of_its_removal()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);
        await one.UntilConnectedAsync(Two);

        two.Inbox.RemovedMembers[One] = true;

        Assert.Equal(Two, await one.Inbox.ReportedRemoval.Task.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task An_uninitialized_member_rejects_connections()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two), isRunning: false);
        one.SetPeers(two);
        await one.Log.UntilContainsAsync("this member has not been started in a cluster");
    }

    [Fact]
    public async Task Closes_the_connection_after_a_message_with_the_wrong_sender_ID()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);
        await one.UntilConnectedAsync(Two);
        one.Transport.Send([Heartbeat(1) with { From = new(3) }]);
        await two.Log.UntilContainsAsync("sent a message from 3");
        Assert.Equal(0, two.Inbox.MessageCount);
    }

    [Fact]
    public async Task Disconnects_from_members_that_are_no_longer_peers()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);
        await one.UntilConnectedAsync(Two);
        one.SetPeers();
        Assert.False(one.Transport.IsConnected(Two));
        one.Transport.Send([Heartbeat(1)]);
        one.SetPeers(two);
        await one.UntilConnectedAsync(Two);
        one.Transport.Send([Heartbeat(2)]);
        Assert.Equal(2UL, (await two.Inbox.NextAsync()).Context);
    }

    [Fact]
    public async Task Heartbeats_queued_while_disconnected_are_not_used_to_measure_the_round_trip_time()
    {
        await using var two = await TestPeer.StartAsync(Options(Two));
        await using var link = new MessageLink(Two, "messages", [], Options(One), new TestInbox(), NullLogger.Instance);
        link.Send(Heartbeat(1));
        link.ChangeUrls([two.Url]);
        await Until.TrueAsync("the link is connected", () => link.IsConnected);
        Assert.Null(link.TakeHeartbeatTimestamp());

        link.Send(Heartbeat(2));
        Assert.NotNull(link.TakeHeartbeatTimestamp());
    }
}
