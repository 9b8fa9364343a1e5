// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Simulation.Members;
using Raft.World;

namespace Raft.Simulation.Faults;

/// <summary>A permanent fault of a member that keeps running. A network fault affects all of its links alike.</summary>
internal enum Sickness
{
    StalledDisk,
    SlowDisk,
    CannotSend,
    CannotReceive,
    CannotSendLargeMessages,
    CannotReceiveLargeMessages,
    LosesLargeMessages,
    CannotSendRequests,
    CannotReceiveRequests,
}

internal static class Sicknesses
{
    /// <summary>The size from which a message is large, as with a wrong MTU.</summary>
    public const int LargeBytes = 1_400;

    public static void Inflict(this Sickness sickness, ClusterUnderTest cluster, SimulatedMember member, SeededRandom random)
    {
        var id = member.Id;
        cluster.Trace.Fault(id, $"member {id} falls sick: {sickness.ToString()}");
        if (sickness is Sickness.StalledDisk or Sickness.SlowDisk)
        {
            member.Disk.ExtraSyncMs = sickness == Sickness.StalledDisk ? 3_600_000 : random.Pick([300, 600, 900, 1_500, 3_000]);
            return;
        }

        // As with TCP, a large packet that is lost also holds up the later ones of its connection.
        var blocked = new HashSet<(MemberId From, MemberId To, string Kind)>();
        bool IsBlocked(Packet packet)
        {
            var connection = (packet.From, packet.To, packet.Kind);
            if (packet.IsRead)
                return false;
            if (packet.PayloadBytes >= LargeBytes || packet.Message?.Snapshot is not null)
                blocked.Add(connection);
            return blocked.Contains(connection);
        }

        cluster.Network.Filters.Add(sickness switch
        {
            Sickness.CannotSend => packet => packet.From == id,
            Sickness.CannotReceive => packet => packet.To == id,
            Sickness.CannotSendLargeMessages => packet => packet.From == id && IsBlocked(packet),
            Sickness.CannotReceiveLargeMessages => packet => packet.To == id && IsBlocked(packet),
            Sickness.LosesLargeMessages => packet => (packet.From == id || packet.To == id) && IsBlocked(packet),
            Sickness.CannotSendRequests => packet => packet.From == id && packet.Kind == "Call",
            _ => packet => packet.To == id && packet.Kind == "Call",
        });
    }
}
