// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using Raft.Simulation.Disks;
using Message = Raft.Consensus.Message;

namespace Raft.Simulation.Members;

/// <summary>Connects a member's node to the simulated network and checks every message that the node sends.</summary>
internal sealed class MemberPorts(ClusterUnderTest cluster, SimulatedMember member) : IPeers, IForwarder
{
    public void Update(IReadOnlyDictionary<MemberId, IReadOnlyList<string>> peerUrls)
    {
    }

    public void Send(IReadOnlyList<Message> messages)
    {
        foreach (var message in messages)
        {
            member.CrashIfDue();
            cluster.Checker.CheckSent(message, member.Monitor.Memory.HardState.Term, member.Log!.Durable.HardState, member.HoldsDurably);
            cluster.Checker.CheckPreVote(message, member.Node!.Status.Consensus, member.Monitor.Configuration.Quorum);
            cluster.Network.Send(message);
        }
    }

    public void SendSnapshot(Message message, IStateSnapshot snapshot, Action<bool> completed)
    {
        member.CrashIfDue();
        cluster.Network.SendSnapshot(message, ((SimulatedStore.Snapshot)snapshot).Content, completed);
    }

    public async Task<ForwardResponse> ForwardAsync(MemberId leader, ForwardRequest request, CancellationToken cancellation)
    {
        if (request.LeaseAges is not null)
            await cluster.Network.DelayAsync().ConfigureAwait(false);
        var confirmation = new ReadConfirmation(member.Id, new Term(request.Term));
        var isRead = request.LeaseKeepAlive is not null;
        return await cluster.Network.CallAsync(
                member.Id, leader, node => node.HandleForwardedAsync(request, confirmation), request.CalculateSize(), isRead)
            .WaitAsync(cancellation).ConfigureAwait(false);
    }

    public Task<LogIndex> ReadIndexAsync(MemberId leader, Term term, CancellationToken cancellation) =>
        cluster.Network.CallAsync(member.Id, leader, node => node.ReadIndexAsync(new(member.Id, term)), isRead: true);

    public async Task<bool> PingAsync(MemberId leader, bool isLarge)
    {
        try
        {
            return await cluster.Network.CallAsync(member.Id, leader, static _ => Task.FromResult(true), isLarge ? 16_384 : 0)
                .ConfigureAwait(false);
        }
        catch (ForwardingException)
        {
            return false;
        }
    }
}
