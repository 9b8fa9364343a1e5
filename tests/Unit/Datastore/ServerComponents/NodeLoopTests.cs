// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using Raft.Consensus;
using Raft.InMemory;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Node.Tests.Fakes;
using Raft.Server.Lifecycle.Running;
using Raft.Storage.Log;

namespace Raft.ServerComponents.Tests;

public sealed class NodeLoopTests
{
    private static readonly LogIdentity Identity = new(1, new(1));
    private static readonly LogOptions Options = new() { SegmentBytes = 64 * 1024, ZeroAhead = false };

    [Fact]
    public async Task A_leader_with_a_stalled_disk_commits_with_the_responses_of_its_followers()
    {
        // The thread that runs an iteration varies between the rounds.
        for (var round = 0; round < 20; round++)
        {
            var disk = new InMemoryDisk();
            SegmentedLog.Create(disk, Options, Identity);
            var recovery = new TaskCompletionSource();
            using var log = WriteAheadLog.Open(disk, Options, Identity).Log;
            using var loop = new NodeLoop(tick: TimeSpan.FromHours(1), log);
            var (member, followers) = (new TestCluster(members: 3)[1], new HealthyFollowers());
            var recovered = member.Crash();
            var consensus = new ConsensusOptions { Id = member.Id, Random = _ => 0 };
            var node = new Node.Node(
                new() { Consensus = consensus, NewMemberId = () => 4, UnixTimeMs = () => 0 },
                new NodePorts(log, member.State, followers, member, loop.Wake, loop.RunInBackground, followers.Sent.Writer.Complete),
                recovered);
            for (var tick = 0; tick < consensus.ElectionTicks; tick++)
                node.Tick();
            loop.Start(node, static _ => { });
            try
            {
                var committed = await Task.Run(() => followers.RespondAsync(node, beforeVote: () => disk.OnSync = recovery.Task.Wait))
                    .WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);

                Assert.True(committed > node.Status.Consensus.Applied);
            }
            finally
            {
                recovery.SetResult();
            }
        }
    }

    [Fact]
    public async Task A_caller_gets_its_thread_back_while_the_disk_is_stalled()
    {
        for (var round = 0; round < 5; round++)
        {
            var (disk, recovery) = (new InMemoryDisk(), new TaskCompletionSource());
            SegmentedLog.Create(disk, Options, Identity);
            using var log = WriteAheadLog.Open(disk, Options, Identity).Log;
            using var loop = new NodeLoop(tick: TimeSpan.FromMilliseconds(5), log);
            var member = new TestCluster(members: 1)[1];
            var recovered = member.Crash();
            var node = new Node.Node(
                new() { Consensus = new() { Id = member.Id, Random = _ => 0 }, NewMemberId = () => 4, UnixTimeMs = () => 0 },
                new NodePorts(log, member.State, member, member, loop.Wake, loop.RunInBackground, _ => { }), recovered);
            loop.Start(node, static _ => { });
            var put = new Protocol.V1.Command { Put = new() { Key = Google.Protobuf.ByteString.CopyFromUtf8("a") } };
            try
            {
                await Until.TrueAsync(
                    "a put succeeds", async () => await Record.ExceptionAsync(() => node.ProposeAsync(put.Clone())) is null);
                disk.OnSync = recovery.Task.Wait;

                var stalled = Task.Run(() => node.ProposeAsync(put));
                await Assert.ThrowsAsync<RequestRejectedException>(
                    () => stalled.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));
            }
            finally
            {
                recovery.SetResult();
            }
        }
    }

    /// <summary>Like a connection, delivers a response only after the previous delivery has returned.</summary>
    private sealed class HealthyFollowers : IPeers
    {
        public Channel<Message> Sent { get; } = Channel.CreateUnbounded<Message>();

        /// <summary>Accepts every request, and returns the first commit index that the node announces as the leader.</summary>
        public async Task<LogIndex> RespondAsync(Node.Node node, Action beforeVote)
        {
            var start = node.Status.Consensus.Commit;
            while (true)
            {
                var request = await Sent.Reader.ReadAsync();
                if (request.Commit > start)
                    return request.Commit;
                if (request.Kind == MessageKind.VoteRequest)
                    beforeVote();
                node.Receive(new()
                {
                    Kind = request.Kind + 1,
                    From = request.To,
                    To = request.From,
                    Term = request.Term,
                    Log = request.Entries is [.., var last] ? last.Id : request.Log,
                });
            }
        }

        public void Send(IReadOnlyList<Message> messages)
        {
            foreach (var message in messages)
                Sent.Writer.TryWrite(message);
        }

        public void Update(IReadOnlyDictionary<MemberId, IReadOnlyList<string>> peerUrls)
        {
        }

        public void SendSnapshot(Message message, IStateSnapshot snapshot, Action<bool> completed) => throw new NotSupportedException();
    }
}
