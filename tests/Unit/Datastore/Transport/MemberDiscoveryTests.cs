// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;
using Raft.Transport.Connections;
using Raft.Transport.Messages;
using static Raft.Transport.Tests.TestMessages;

namespace Raft.Transport.Tests;

public sealed class MemberDiscoveryTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Returns_the_members_from_the_first_URL_that_responds()
    {
        await using var two = await TestPeer.StartAsync(Options(Two));

        var members = await MemberDiscovery.QueryFirstAsync(["http://127.0.0.1:1", two.Url], Options(One), Stop);

        Assert.Equal(7UL, members.ClusterId);
        Assert.Equal(9UL, Assert.Single(members.Members).ID);
        await Assert.ThrowsAsync<IOException>(() => MemberDiscovery.QueryFirstAsync(["http://127.0.0.1:1"], Options(One), Stop));
    }

    [Fact]
    public async Task Returns_the_responses_of_all_running_members()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        await using var uninitialized = await TestPeer.StartAsync(Options(new(0x3333)), isRunning: false);

        var responses = await MemberDiscovery.QueryAllAsync(
            ["http://127.0.0.1:1", two.Url, uninitialized.Url, one.Url], Options(One), Stop);

        Assert.Equal([two.Url, one.Url], responses.Select(static response => response.Url));
        Assert.All(responses, static response => Assert.Equal(7UL, response.Members.ClusterId));
    }

    [Fact]
    public async Task Lists_a_peer_as_started_only_if_it_is_a_known_member_that_has_connected()
    {
        await using var one = await TestPeer.StartAsync(Options(One));
        await using var two = await TestPeer.StartAsync(Options(Two));
        await using var unknown = await TestPeer.StartAsync(Options(new(0x3333)));
        two.SetPeers((One, ["http://127.0.0.1:1"]));
        unknown.SetPeers(two);
        await unknown.UntilConnectedAsync(Two);
        Assert.Empty(await StartedAsync());

        one.SetPeers(two);
        await one.UntilConnectedAsync(Two);
        Assert.Equal([One.Value], await StartedAsync());

        async Task<IEnumerable<ulong>> StartedAsync() => (await MemberDiscovery.QueryFirstAsync([two.Url], Options(One), Stop)).Started;
    }

    [Fact]
    public async Task A_caller_without_a_cluster_ID_can_only_use_discovery()
    {
        await using var two = await TestPeer.StartAsync(Options(Two));
        using var connection = await RawConnection.OpenAsync(two);
        var frame = new PeerFrame { Discovery = new(), Messages = { MessageMapping.ToWire(Heartbeat(1)) } };

        await connection.SendAsync([.. PeerConnection.Preface, .. RawConnection.Frame(frame)]);
        await connection.SendAsync(RawConnection.Hello(two));
        await connection.SendAsync(frame);

        Assert.Equal(9UL, (await connection.ReadAsync(PeerReply.Parser))!.Members.Members.Single().ID);
        connection.EndSending();
        Assert.Null(await connection.ReadAsync(PeerReply.Parser));
        Assert.Equal(0, two.Inbox.MessageCount);
    }
}
