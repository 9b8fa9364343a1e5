// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>A member's report about itself, sent with a heartbeat. It affects only who leads and who serves, and never safety.</summary>
/// <param name="IsWriting">
/// Whether the member is busy with entries: it receives, writes or is backlogged with them. This distinguishes a slow link or disk from
/// entries that do not arrive.
/// </param>
/// <param name="Commit">The commit index. Unlike <see cref="Message.Commit"/>, it is not limited to the receiver's log.</param>
/// <param name="CommitDelay">The number of ticks that the cluster currently needs to commit an entry.</param>
/// <param name="IsSendingSnapshot">Whether the leader is sending the receiver a snapshot, and no earlier attempt has failed.</param>
/// <param name="Room">The sender's <see cref="ConsensusModule.Room"/> or, from a leader, <see cref="ConsensusModule.QuorumRoom"/>.</param>
/// <param name="SuspectsLinks">Whether any follower of this leader reports <see cref="Ailment.LeaderUnreachable"/>.</param>
public readonly record struct HealthReport(
    Ailment Ailment, bool IsWriting = false, LogIndex Commit = default, LogIndex Applied = default, int CommitDelay = 0,
    bool IsSendingSnapshot = false, long Room = 0, bool SuspectsLinks = false);
