// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.State;

/// <summary>A member's volatile observations of its own progress. <c>Rules/Diagnosis.cs</c> interprets them.</summary>
internal sealed class HealthState
{
    /// <summary>How completed log writes follow started ones.</summary>
    public Lag Disk { get; } = new();

    /// <summary>How the entries that are durable here follow <see cref="ClusterCommit"/>.</summary>
    public Lag Log { get; } = new();

    /// <summary>How the applied index follows <see cref="ClusterApplied"/>.</summary>
    public Lag Store { get; } = new();

    /// <summary>The highest commit index that another member has reported.</summary>
    public LogIndex ClusterCommit { get; set; }

    /// <summary>The highest applied index that another member has reported.</summary>
    public LogIndex ClusterApplied { get; set; }

    /// <inheritdoc cref="HealthReport.CommitDelay"/>
    public int CommitDelay { get; set; }

    /// <summary>Rises with each tick of slow log writes, and falls with each tick after a fast one.</summary>
    public int Slowness { get; set; }

    public bool IsSlow { get; set; }

    /// <inheritdoc cref="HealthReport.IsSendingSnapshot"/>
    public bool IsReceivingSnapshot { get; set; }

    /// <summary>Whether a part of a message has arrived from the leader in the current tick.</summary>
    public bool HasReceivedBytes { get; set; }

    /// <summary>The value of <see cref="HasReceivedBytes"/> at the end of the previous tick.</summary>
    public bool IsReceiving { get; set; }

    /// <inheritdoc cref="ConsensusModule.IsBacklogged"/>
    public bool IsBacklogged { get; set; }

    /// <inheritdoc cref="ConsensusModule.IsStoreStuck"/>
    public bool IsStoreStuck { get; set; }

    /// <summary>The number of consecutive ticks with <see cref="IsStoreStuck"/>.</summary>
    public int StoreStuckTicks { get; set; }

    /// <inheritdoc cref="ConsensusModule.Room"/>
    public long Room { get; set; } = long.MaxValue;

    /// <inheritdoc cref="ConsensusModule.QuorumRoom"/>
    public long? QuorumRoom { get; set; }

    /// <inheritdoc cref="ConsensusModule.IsLeaderWaitingForDisk"/>
    public bool IsLeaderWaitingForDisk { get; set; }

    /// <inheritdoc cref="HealthReport.SuspectsLinks"/>
    public bool SuspectsLinks { get; set; }

    /// <summary>The ailment in the latest report of a leader, or null before the first one.</summary>
    public Ailment? LeaderAilment { get; set; }

    public bool IsDamaged { get; set; }

    /// <summary>The leader that does not respond to forwarded requests, if any.</summary>
    public MemberId? UnreachableLeader { get; set; }

    /// <summary>The number of ticks for which the member still reports <see cref="Ailment.CannotReplicate"/>.</summary>
    public int CannotReplicateTicks { get; set; }

    /// <summary>The number of ticks until a leader may again resign only because it is slow.</summary>
    public int SlowResignationPause { get; set; }
}
