// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using static Raft.Transport.Tests.TestMessages;

namespace Raft.Transport.Tests;

/// <summary>Tests requests from one member to another.</summary>
public sealed class RequestTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_request_for_a_read_index_confirms_the_leader_in_the_name_of_its_connection_and_only_with_a_term()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);

        await one.Transport.ReadIndexAsync(Two, new Term(5), Stop);
        Assert.Equal(new ReadConfirmation(One, new Term(5)), two.Inbox.LastConfirmation);

        await one.Transport.ReadIndexAsync(Two, Term.Zero, Stop);
        Assert.Null(two.Inbox.LastConfirmation);
    }

    [Fact]
    public async Task A_forwarded_renewal_confirms_the_leader_in_the_name_of_its_connection_and_only_with_a_term()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);
        two.Inbox.OnForward = static _ => Task.FromResult(new ForwardResponse());

        await one.Transport.ForwardAsync(Two, new() { LeaseKeepAlive = new(), Term = 5 }, Stop);
        Assert.Equal(new ReadConfirmation(One, new Term(5)), two.Inbox.LastConfirmation);

        await one.Transport.ForwardAsync(Two, new() { LeaseKeepAlive = new() }, Stop);
        Assert.Null(two.Inbox.LastConfirmation);
    }

    [Fact]
    public async Task A_forwarded_request_returns_the_response_or_error_from_the_leader()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);
        two.Inbox.OnForward = request => Task.FromResult(new ForwardResponse { Index = (ulong)request.Command.Length });
        Assert.Equal(3UL, (await one.Transport.ForwardAsync(Two, Request(bytes: 3), Stop)).Index);
        Assert.Equal(new LogIndex(42), await one.Transport.ReadIndexAsync(Two, Term.Zero, Stop));

        two.Inbox.OnForward = _ => throw new CommandRejectedException(StoreError.Compacted);
        var commandError = await Assert.ThrowsAsync<CommandRejectedException>(() => one.Transport.ForwardAsync(Two, new(), Stop));
        Assert.Equal(StoreError.Compacted, commandError.Error);

        two.Inbox.OnForward = _ => throw new RequestRejectedException(NodeError.TooManyRequests, true);
        var definite = await Assert.ThrowsAsync<RequestRejectedException>(() => one.Transport.ForwardAsync(Two, new(), Stop));
        Assert.Equal(NodeError.TooManyRequests, definite.Error);
        Assert.True(definite.IsDefiniteError);

        two.Inbox.OnForward = _ => throw new RequestRejectedException(NodeError.Timeout);
        Assert.False(
            (await Assert.ThrowsAsync<RequestRejectedException>(() => one.Transport.ForwardAsync(Two, new(), Stop))).IsDefiniteError);
    }

    [Fact]
    public async Task Reports_a_definite_error_if_the_member_is_unavailable_or_not_the_leader()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        await using var uninitialized = await TestPeer.StartAsync(Options(new(4)), isRunning: false);
        one.SetPeers((Two, [two.Url]), (new(3), ["http://127.0.0.1:1"]), (new(4), [uninitialized.Url]));
        two.Inbox.OnForward = _ => throw new RequestRejectedException(NodeError.NotLeader, true);
        foreach (var leader in new[] { Two, new MemberId(3), new(4), new(5) })
        {
            var error = await Assert.ThrowsAsync<ForwardingException>(() => one.Transport.ForwardAsync(leader, new(), Stop));
            Assert.True(error.IsDefiniteError, error.Message);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Requests_still_reach_a_connected_member_after_its_peer_URL_is_changed_to_a_wrong_one(bool hasSentRequest)
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);
        await one.UntilConnectedAsync(Two);
        if (hasSentRequest)
        {
            await one.Transport.ReadIndexAsync(Two, Term.Zero, Stop);
        }

        one.SetPeers((Two, ["http://127.0.0.1:1"]));

        Assert.Equal(new LogIndex(42), await one.Transport.ReadIndexAsync(Two, Term.Zero, Stop));
    }

    [Fact]
    public async Task Matches_out_of_order_responses_to_concurrent_requests()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);
        const int Count = 3000;
        var first = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        two.Inbox.OnForward = async request =>
        {
            if (request.Command.Length == 0)
            {
                await first.Task;
            }

            return new ForwardResponse { Index = (ulong)request.Command.Length };
        };
        var responses = Enumerable.Range(0, Count).Select(bytes => one.Transport.ForwardAsync(Two, Request(bytes), Stop)).ToArray();
        for (var bytes = 1; bytes < Count; bytes++)
        {
            Assert.Equal((ulong)bytes, (await responses[bytes]).Index);
        }

        Assert.False(responses[0].IsCompleted);
        first.SetResult();
        Assert.Equal(0UL, (await responses[0]).Index);
    }

    [Fact]
    public async Task A_peer_restart_fails_pending_requests_with_an_ambiguous_error_but_later_requests_succeed()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<ForwardResponse> pending;
        await using (var two = await TestPeer.StartAsync(Options(Two)))
        {
            one.SetPeers(two);
            two.Inbox.OnForward = _ =>
            {
                arrived.SetResult();
                return new TaskCompletionSource<ForwardResponse>().Task;
            };
            pending = one.Transport.ForwardAsync(Two, new(), Stop);
            await arrived.Task;
        }

        Assert.False((await Assert.ThrowsAsync<ForwardingException>(() => pending)).IsDefiniteError);
        await using var restarted = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(restarted);
        restarted.Inbox.OnForward = _ => Task.FromResult(new ForwardResponse { Index = 7 });
        Assert.Equal(7UL, (await one.Transport.ForwardAsync(Two, new(), Stop)).Index);
    }

    [Fact]
    public async Task Reports_an_ambiguous_error_after_an_unexpected_exception()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);
        two.Inbox.OnForward = _ => throw new IOException("the disk has failed");
        var error = await Assert.ThrowsAsync<ForwardingException>(() => one.Transport.ForwardAsync(Two, new(), Stop));
        Assert.Contains("the disk has failed", error.Message, StringComparison.Ordinal);
        Assert.False(error.IsDefiniteError);
    }

    [Fact]
    public async Task A_new_member_uses_its_initial_peers_until_it_receives_the_member_list()
    {
        await using var two = await TestPeer.StartAsync(Options(Two));
        await using var one = await TestPeer.StartAsync(
            Options(One) with { InitialPeers = new Dictionary<MemberId, IReadOnlyList<string>> { [Two] = [two.Url] } });
        one.SetPeers();
        await one.UntilConnectedAsync(Two);
        one.SetPeers((new(3), ["http://127.0.0.1:1"]));
        Assert.False(one.Transport.IsConnected(Two));
    }

    [Fact]
    public async Task Rejects_requests_from_removed_members_and_other_clusters()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var foreign = await TestPeer.StartAsync(Options(new(3), cluster: 8));
        await using var two = await TestPeer.StartAsync(Options(Two));
        two.Inbox.RemovedMembers[One] = true;
        one.SetPeers(two);
        foreign.SetPeers(two);
        Assert.Contains("removed", (await ErrorAsync(one)).Message, StringComparison.Ordinal);
        Assert.Contains("belongs to cluster 7", (await ErrorAsync(foreign)).Message, StringComparison.Ordinal);
        Assert.True((await Assert.ThrowsAsync<ForwardingException>(() => one.Transport.ForwardAsync(Two, new(), Stop))).IsDefiniteError);

        async Task<ForwardingException> ErrorAsync(TestPeer by) =>
            await Assert.ThrowsAsync<ForwardingException>(() => by.Transport.ReadIndexAsync(Two, Term.Zero, Stop));
    }

    [Fact]
    public async Task A_state_hash_request_succeeds_only_if_the_member_and_cluster_IDs_match()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var foreign = await TestPeer.StartAsync(Options(new(3), cluster: 8));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers((Two, [two.Url]), (new(3), [two.Url]), (new(4), ["http://127.0.0.1:1"]));
        foreign.SetPeers(two);

        var (response, _) = await HashAsync(one, Two);
        Assert.Equal((Two.Value, 5L, 42u), (response!.MemberId, response.Revision, response.Hash));
        Assert.Contains($"is member {Two}", (await HashAsync(one, new(3))).Error, StringComparison.Ordinal);
        Assert.Contains("http://127.0.0.1:1", (await HashAsync(one, new(4))).Error, StringComparison.Ordinal);
        Assert.NotEmpty((await HashAsync(one, new(5))).Error);
        Assert.Contains("belongs to cluster 7", (await HashAsync(foreign, Two)).Error, StringComparison.Ordinal);

        static Task<(StateHashResponse? Response, string Error)> HashAsync(TestPeer by, MemberId of) =>
            by.Transport.StateHashAsync(of, new() { Revision = 5 }, TimeSpan.FromSeconds(30), Stop);
    }

    [Fact]
    public async Task A_timeout_cancels_the_computation_of_the_state_hash()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers(two);
        var canceled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        two.Inbox.OnStateHash = cancellation =>
        {
            cancellation.Register(canceled.SetResult);
            return new TaskCompletionSource<StateHashResponse>().Task;
        };

        Assert.Null((await one.Transport.StateHashAsync(Two, new(), TimeSpan.FromSeconds(1), Stop)).Response);

        await canceled.Task.WaitAsync(TimeSpan.FromSeconds(30), Stop);
    }

    [Fact]
    public async Task Uses_the_next_peer_URL_if_the_first_one_is_unavailable()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers((Two, ["http://127.0.0.1:1", two.Url]));
        Assert.Equal(new LogIndex(42), await one.Transport.ReadIndexAsync(Two, Term.Zero, Stop));
    }

    private static ForwardRequest Request(int bytes) => new() { Command = ByteString.CopyFrom(new byte[bytes]) };
}
