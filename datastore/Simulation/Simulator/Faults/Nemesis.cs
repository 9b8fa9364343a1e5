// SPDX-License-Identifier: Apache-2.0

using Raft.Simulation.Members;
using Raft.World;

namespace Raft.Simulation.Faults;

/// <summary>Injects faults with the configured probabilities until recovery begins.</summary>
internal sealed class Nemesis(ClusterUnderTest cluster, MembershipNemesis membership, SeededRandom random)
{
    private const int PeriodMs = 100;

    private readonly RunSettings _settings = cluster.Settings;
    private long _leaderIsolatedUntil;

    public int Crashes { get; private set; }

    public int DiskFaults { get; private set; }

    public int Pauses { get; private set; }

    public void Begin() => cluster.Scheduler.Schedule(0, InjectFaults);

    private void InjectFaults()
    {
        if (cluster.IsHealing)
            return;
        if (random.Chance(_settings.PartitionChance))
            cluster.Network.ChangePartition(
                [.. cluster.Members.Select(member => member.Id)], [.. cluster.Leaders.Select(leader => leader.Id)]);
        if (random.Chance(_settings.SuspendedLeaderChance) && cluster.Scheduler.Now >= _leaderIsolatedUntil
            && cluster.Leaders.ToList() is [_, ..] leaders)
            SuspendLeader(random.Pick(leaders));
        foreach (var member in cluster.Members.ToList())
        {
            if (member.IsUp)
                InjectFault(member);
            else if (!member.Disk.IsCorrupt && random.Chance(_settings.RestartChance))
                Restart(member);
        }

        cluster.Scheduler.Schedule(PeriodMs, InjectFaults);
    }

    /// <summary>
    /// Suspends a leader and isolates it until some time after it has resumed. In the meantime, its peers elect a new leader. The old
    /// leader is unaware of the election: according to its clock, it has just received messages from all peers.
    /// </summary>
    private void SuspendLeader(SimulatedMember leader)
    {
        Pauses++;
        var milliseconds = random.Between(2_000, 8_000);
        leader.Pause(milliseconds);
        milliseconds += random.Between(500, 3_000);
        cluster.Network.Isolate(leader.Id, milliseconds);
        _leaderIsolatedUntil = cluster.Scheduler.Now + milliseconds;
    }

    private void InjectFault(SimulatedMember member)
    {
        if (random.Chance(_settings.CrashChance))
        {
            Crashes++;
            if (random.Below(4) == 0)
                member.Crash("is killed");
            else
                member.CrashAfter(random.Below(20));
        }
        else if (random.Chance(_settings.PauseChance))
        {
            Pauses++;
            member.Pause(random.Pick([50, 500, 3_000, 8_000]));
        }
        else if (random.Chance(_settings.DiskFaultChance))
        {
            DiskFaults++;
            FailDisk(member);
        }

        if (random.Chance(_settings.ClockJumpChance))
            ChangeClock(member);
        if (random.Chance(_settings.FalseRefusedConnectionChance))
            ReportRefusedConnection(member);
    }

    private void ReportRefusedConnection(SimulatedMember member)
    {
        var other = random.Pick([.. cluster.Members]).Id;
        cluster.Trace.Fault(member.Id, $"member {member.Id} receives a false report that member {other} refuses connections");
        member.Node?.ConnectionRefused(other);
    }

    private void ChangeClock(SimulatedMember member)
    {
        member.ClockOffsetMs = random.Between(-100_000, 100_000);
        cluster.Trace.Fault(member.Id, $"the clock of member {member.Id} is off by {member.ClockOffsetMs} ms");
    }

    private void FailDisk(SimulatedMember member)
    {
        switch (random.Below(3))
        {
            case 0:
                cluster.Trace.Fault(member.Id, $"the disk of member {member.Id} stalls");
                member.Disk.StalledUntil = cluster.Scheduler.Now + random.Between(1_000, 20_000);
                break;
            case 1:
                cluster.Trace.Fault(member.Id, $"the disk of member {member.Id} will fail soon");
                member.Disk.Content.OperationsUntilFailure = random.Below(5);
                break;
            default:
                cluster.Trace.Fault(member.Id, $"the disk of member {member.Id} is full");
                member.Disk.Content.CapacityBytes = 0;
                break;
        }
    }

    private void Restart(SimulatedMember member)
    {
        member.Disk.Content.CapacityBytes = long.MaxValue;
        if (random.Chance(_settings.BitFlipChance) && membership.CanLose(member.Id))
        {
            DiskFaults++;
            member.Disk.FlipBit();
        }

        if (random.Below(4) == 0)
            member.CrashAfter(random.Below(8));
        member.Start();
    }
}
