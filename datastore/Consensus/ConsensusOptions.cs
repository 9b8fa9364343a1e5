// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>Settings for the consensus core. Except for <see cref="Id"/>, all members of a cluster should use the same values.</summary>
public sealed record ConsensusOptions
{
    public required MemberId Id { get; init; }

    /// <summary>
    /// Returns a random number from 0 (inclusive) to the argument (exclusive). The generator is injected so that the simulator can replay a
    /// run.
    /// </summary>
    public required Func<int, int> Random { get; init; }

    /// <summary>
    /// Minimum election timeout, in ticks. Each timeout is a random number of ticks that is at least this value and less than twice this
    /// value (Raft paper, §5.2).
    /// </summary>
    public int ElectionTicks { get; init; } = 10;

    /// <summary>Ticks between heartbeats. Must be considerably less than <see cref="ElectionTicks"/>.</summary>
    public int HeartbeatTicks { get; init; } = 1;

    /// <summary>Minimum number of ticks between two leadership transfers whose only reason is a slow disk.</summary>
    public int SlowResignationPauseTicks { get; init; } = 6_000;

    /// <summary>Maximum total size of the entries in one append request, in bytes. A single entry may exceed this limit.</summary>
    public int AppendBytesMax { get; init; } = 1024 * 1024;

    /// <summary>Maximum number of append requests in flight to one member.</summary>
    public int AppendsInFlightMax { get; init; } = 256;

    /// <summary>Maximum total size of the append requests in flight to one member, in bytes. The last request may exceed it.</summary>
    public long AppendBytesInFlightMax { get; init; } = 32 * 1024 * 1024;

    /// <summary>
    /// Maximum number of ReadIndex rounds in flight. Further reads wait and share the next round. With one round, concurrent reads take
    /// two round trips; with eight or more, a busy member spends noticeably more CPU time on them.
    /// </summary>
    public int ReadRoundsInFlightMax { get; init; } = 4;

    /// <summary>Maximum total size of the committed entries in one output, in bytes. A single entry may exceed this limit.</summary>
    public int CommittedBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// Maximum number of committed entries in one output. The state machine applies them as one batch, in which each command may have to
    /// search the changes made by earlier commands. Without this limit, replaying the whole log after a restart would be slow.
    /// </summary>
    public int CommittedEntriesMax { get; init; } = 2_000;

    /// <summary>Maximum total size of the uncommitted entries, in bytes. Beyond this limit, the leader rejects proposals.</summary>
    public long UncommittedBytesMax { get; init; } = 256L * 1024 * 1024;

    /// <summary>The Raft safety rules. Only tests replace them.</summary>
    internal ConsensusRules Rules { get; init; } = ConsensusRules.Standard;
}
