// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Simulation.Members;
using Raft.World;
using Raft.World.Checks;

namespace Raft.Simulation.Faults;

/// <summary>
/// Lets requests for a read index reach a leader that has been replaced without knowing it. Some requests were sent before the election,
/// and others come from a member that has missed it too. Every member reads at these moments, even a learner, which serves no clients.
/// Sometimes, the members that have elected its successor can still call that leader, for example to renew a lease.
/// </summary>
internal sealed class StaleLeaderNemesis(ClusterUnderTest cluster, SeededRandom random)
{
    /// <summary>Long enough for a follower to send its request.</summary>
    private const int RequestMs = 10;

    private const int ReadPeriodMs = 50;

    /// <summary>How long a member that has resumed still hears nothing of the election.</summary>
    private const int UnawareMs = 1_000;

    public void Begin()
    {
        cluster.Scheduler.Schedule(random.Between(2_000, 5_000), DelayRequests);
        ReadPeriodically();
    }

    private void DelayRequests()
    {
        if (cluster.IsHealing)
            return;
        var suspendedMs = random.Between(2_000, 4_000);
        cluster.Scheduler.Schedule(suspendedMs + random.Between(2_000, 4_000), DelayRequests);
        if (cluster.Leaders.ToList() is not [var leader])
            return;

        if (random.Below(4) == 0)
        {
            HideElection(leader, suspendedMs);
            return;
        }

        var followers = cluster.Members.Where(member => member != leader).ToList();
        if (followers.Count == 0)
            return;
        var follower = random.Pick(followers);
        var missesElection = random.Below(3) > 0;
        if (!missesElection)
            cluster.Network.Clog(follower.Id, leader.Id, suspendedMs + random.Between(100, 500));
        Read(follower);
        SimulatedMember[] suspended = missesElection ? [leader, follower] : [leader];
        cluster.Scheduler.Schedule(RequestMs, () => Suspend(suspended, suspendedMs));
    }

    private void Suspend(SimulatedMember[] members, int milliseconds)
    {
        if (cluster.IsHealing)
            return;
        foreach (var member in members)
        {
            member.Pause(milliseconds);
            cluster.Network.Isolate(member.Id, milliseconds + UnawareMs);
            cluster.Scheduler.Schedule(milliseconds, () => Read(member));
        }
    }

    /// <summary>Calls have their own connections, so they can arrive while Raft's messages are lost.</summary>
    private void HideElection(SimulatedMember leader, int milliseconds)
    {
        Predicate<Packet> loses = packet => packet.Message?.To == leader.Id;
        leader.Pause(milliseconds);
        cluster.Trace.Fault(null, $"network: only calls reach member {leader.Id} for {milliseconds + UnawareMs} ms");
        cluster.Network.Filters.Add(loses);
        cluster.Scheduler.Schedule(milliseconds + UnawareMs, () => cluster.Network.Filters.Remove(loses));
    }

    private void ReadPeriodically()
    {
        if (cluster.IsHealing)
            return;
        Read(random.Pick([.. cluster.Members]));
        cluster.Scheduler.Schedule(random.Between(1, ReadPeriodMs), ReadPeriodically);
    }

    private void Read(SimulatedMember member)
    {
        if (member.Node is not { } node)
            return;
        var known = cluster.Checker.LastApplied;
        cluster.Scheduler.OnCompleted(ReadAppliedAsync(node), read =>
        {
            if (read.Exception is not null)
                return; // The member has stopped.
            SafetyChecker.Verify(
                read.Result >= known,
                SafetyRule.Linearizability,
                $"a read at member {member.Id} reflects entry {read.Result}, but entry {known} was applied before the read began",
                member.Id);
        });
    }

    private static async Task<LogIndex> ReadAppliedAsync(Node.Node node)
    {
        await node.CatchUpAsync().ConfigureAwait(false);
        return node.Status.Consensus.Applied;
    }
}
