// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Node;
using Raft.Protocol.V1;
using static Raft.Transport.Tests.TestMessages;

namespace Raft.Transport.Tests;

/// <summary>Tests the limits on the size and number of responses.</summary>
public sealed class ResponseLimitTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <summary>
    /// Regression test: a response beyond the maximum frame size closed the connection, so all other requests on it failed.
    /// </summary>
    [Fact]
    public async Task An_oversized_response_fails_only_its_own_request()
    {
        await using var one = await TestPeer.StartAsync(Options(One) with { ReceivedFrameBytesMax = 200_000, FrameBytesMax = 10_000 });
        await using var two = await TestPeer.StartAsync(Options(Two) with { ReceivedFrameBytesMax = 200_000, FrameBytesMax = 10_000 });
        one.SetPeers(two);
        var first = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        two.Inbox.OnForward = async request =>
        {
            if (request.Command.Length == 0)
            {
                await first.Task;
            }

            return Response(request.Command.Length);
        };
        var waiting = one.Transport.ForwardAsync(Two, Request(0), Stop);
        Assert.Equal(100_000, (await one.Transport.ForwardAsync(Two, Request(100_000), Stop)).Put.PrevKv.Value.Length);
        var refused = await Assert.ThrowsAsync<RequestRejectedException>(() => one.Transport.ForwardAsync(Two, Request(180_000), Stop));
        Assert.Equal(NodeErrorKind.Unavailable, refused.Error.Kind);
        Assert.StartsWith(
            "raftserver: the leader could not return the response: it has 180", refused.Error.Message, StringComparison.Ordinal);
        Assert.False(refused.IsDefiniteError);

        first.SetResult();
        Assert.Equal(0, (await waiting).Put.PrevKv.Value.Length);
    }

    /// <summary>
    /// Regression test: an oversized response counted towards the limit until it was replaced with an error, so small responses were
    /// rejected.
    /// </summary>
    [Fact]
    public async Task Oversized_responses_do_not_cause_small_responses_to_be_rejected()
    {
        const int Rounds = 20;
        const int Requests = 1000; // two thirds of the responses are too large
        await using var two = await TestPeer.StartAsync(
            Options(Two) with { ReceivedFrameBytesMax = 200_000, FrameBytesMax = 10_000, UnsentResponseBytesMax = 300_000 });
        var (small, large) = (Response(0), Response(299_000));
        two.Inbox.OnForward = async request =>
        {
            await Task.Yield();
            return request.Command.Length % 3 == 0 ? small : large;
        };
        using var connection = await RawConnection.OpenAcceptedAsync(two);
        for (var round = 0; round < Rounds; round++)
        {
            await connection.SendAsync(RequestFrame(Requests));
            for (var count = 0; count < Requests;)
            {
                var responses = (await connection.ReadAsync(PeerReply.Parser))!.Responses;
                Assert.All(responses, static response => Assert.Equal(response.Id % 3 == 0, response.Forward is not null));
                count += responses.Count;
            }
        }
    }

    [Fact]
    public async Task Limits_the_size_of_unread_responses()
    {
        const int Requests = 1000;
        const int ResponseBytes = 50_000;
        await using var two = await TestPeer.StartAsync(Options(Two) with { UnsentResponseBytesMax = 100_000 });
        var executed = 0;
        two.Inbox.OnForward = _ =>
        {
            Interlocked.Increment(ref executed);
            return Task.FromResult(Response(ResponseBytes));
        };
        using var connection = await RawConnection.OpenAcceptedAsync(two);
        await connection.SendAsync(RequestFrame(Requests));
        await Until.TrueAsync("all requests are executed", () => Volatile.Read(ref executed) == Requests);
        var responses = new List<PeerResponse>();
        while (responses.Count < Requests)
        {
            responses.AddRange((await connection.ReadAsync(PeerReply.Parser))!.Responses);
        }

        // The bounds are loose because the socket buffers hold several more megabytes of responses.
        Assert.Contains(responses, static response => response.Forward is not null);
        Assert.InRange(responses.Count(static response => response.Error is not null), Requests / 2, Requests);
    }

    [Fact]
    public async Task Closes_the_connection_of_a_member_that_does_not_read_responses()
    {
        await using var two = await TestPeer.StartAsync(Options(Two) with { UnsentResponsesMax = 50 });
        two.Inbox.OnForward = static _ => Task.FromResult(Response(500_000));
        using var connection = await RawConnection.OpenAcceptedAsync(two);
        await connection.SendAsync(RequestFrame(200));
        await connection.SendAsync(RequestFrame(1));
        await two.Log.UntilContainsAsync("the peer has not read 50 responses");
    }

    private static ForwardRequest Request(int bytes) => new() { Command = ByteString.CopyFrom(new byte[bytes]) };

    private static ForwardResponse Response(int bytes) => new()
    {
        Put = new() { PrevKv = new() { Value = ByteString.CopyFrom(new byte[bytes]) } },
    };

    private static byte[] RequestFrame(int count) => RawConnection.Frame(new PeerFrame
    {
        Requests =
        {
            Enumerable.Range(1, count).Select(static id => new PeerRequest
            {
                Id = (ulong)id,
                Forward = new() { Command = ByteString.CopyFrom(new byte[id % 3]) },
            }),
        },
    });
}
