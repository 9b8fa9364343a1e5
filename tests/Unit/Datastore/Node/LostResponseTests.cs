// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.Node.Tests.Fakes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

/// <summary>Some client libraries resend a write after an ambiguous error, so a follower finds the outcome in its log instead.</summary>
public sealed class LostResponseTests
{
    private readonly TestCluster _cluster = new TestCluster().Elect();

    [Fact]
    public void A_write_succeeds_although_the_response_of_the_leader_is_lost()
    {
        _cluster.Network.DropsForwardedResponses = true;

        var result = _cluster.Complete(_cluster.Follower.Put("a", "1"));

        Assert.Equal(2, Assert.IsType<PutResponse>(result.Response).Header.Revision);
        Assert.Equal(2, _cluster.Leader.Node.Store.Revision);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_write_takes_effect_once_if_the_leader_dies_without_responding(bool hasReplicated)
    {
        _cluster[1].Log.IsPaused = true;
        _cluster.Network.Drops = message => !hasReplicated && message.Kind == MessageKind.AppendRequest;
        var write = _cluster[2].Put("a", "1");
        _cluster.Settle();
        _cluster[1].Crash();
        _cluster.Network.Drops = static _ => false;

        _cluster.TickUntil(() => write.IsCompleted);

        Assert.Equal(2, Assert.IsType<PutResponse>(_cluster.Complete(write).Response).Header.Revision);
        _cluster.Tick(20);
        Assert.Equal(2, _cluster.Leader.Node.Store.Revision);
    }

    [Fact]
    public void A_leader_rejects_a_command_that_was_forwarded_in_an_earlier_term()
    {
        var origin = new CommandOrigin { Member = 2, Term = _cluster.Leader.Status.Consensus.Term.Value - 1, Number = 1 };
        var delayed = new Command { Origin = origin, Put = new() { Key = ByteString.CopyFromUtf8("a") } };

        var rejection = _cluster.GetRejection(_cluster.Leader.Node.HandleForwardedAsync(new() { Command = delayed.ToByteString() }));

        Assert.Equal((NodeError.NotLeader, true), (rejection.Error, rejection.IsDefiniteError));
    }
}
