// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>The role of a member in its term (Raft paper, figure 4).</summary>
public enum Role
{
    /// <summary>Follows the current leader, if there is one. Learners are always followers.</summary>
    Follower,

    /// <summary>Asks the voters whether they would elect it, without changing its term or theirs (Raft thesis, §9.6).</summary>
    PreCandidate,

    /// <summary>Requests votes to become the leader of the current term.</summary>
    Candidate,

    /// <summary>Replicates its log to the other members.</summary>
    Leader,
}
