// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Node;

/// <summary>An immutable copy of a node's state, created at the end of an event loop iteration.</summary>
public sealed record NodeStatus
{
    /// <summary>The state of the consensus core.</summary>
    public required ConsensusStatus Consensus { get; init; }

    /// <summary>Counters since startup.</summary>
    public required NodeCounters Counters { get; init; }

    /// <summary>Number of proposals in the log whose callers are waiting for the result.</summary>
    public required int PendingProposals { get; init; }

    /// <inheritdoc cref="ConsensusModule.QuorumRoom"/>
    public long? QuorumRoom { get; init; }

    /// <summary>
    /// Whether this member has applied its own removal from the cluster. A member that was down at the time does not learn of its removal
    /// from the log; the other members reject its messages.
    /// </summary>
    public required bool IsRemoved { get; init; }

    public required bool IsLearner { get; init; }

    /// <summary>Whether this member has stopped applying entries, because its store is damaged.</summary>
    public bool IsHalted { get; init; }

    public bool IsLeader => Consensus.Role == Role.Leader;
}

/// <summary>Cumulative counters since the process started.</summary>
public readonly record struct NodeCounters
{
    /// <summary>Leader changes that this member has observed.</summary>
    public long LeaderChanges { get; init; }

    /// <summary>Proposals that failed because their log entry was superseded by another entry or a snapshot.</summary>
    public long ProposalsFailed { get; init; }

    public long RequestsExpired { get; init; }

    public long Reads { get; init; }

    /// <summary>Batches of reads that have waited half a second for their read index.</summary>
    public long SlowReadIndexes { get; init; }

    public LeaseCounters Leases { get; init; }

    public long Compactions { get; init; }

    /// <summary>Snapshots that were sent to other members, including failed transfers.</summary>
    public long SnapshotsSent { get; init; }

    /// <summary>Snapshots from a leader that replaced the state of this member.</summary>
    public long SnapshotsInstalled { get; init; }

    /// <summary>The number of batches that took more than 100 ms to apply.</summary>
    public long SlowApplies { get; init; }

    /// <summary>Ticks that were processed in the same iteration as the previous tick. Late ticks delay heartbeats.</summary>
    public long LateTicks { get; init; }
}
