// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Simulation.Network;

/// <summary>A member that is attached to the simulated network.</summary>
internal interface INetworkHost
{
    MemberId Id { get; }

    /// <summary>The node, or null while the member is stopped.</summary>
    Node.Node? Node { get; }

    /// <summary>A counter that is incremented whenever the member starts or stops.</summary>
    int Incarnation { get; }

    void Receive(Message message);

    /// <summary>Schedules an action that is canceled if the member stops, and delayed while it is suspended.</summary>
    void After(int milliseconds, Action action);
}
