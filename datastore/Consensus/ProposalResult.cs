// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>The result of a proposal.</summary>
/// <param name="Outcome">Whether the leader accepted the proposal and, if not, why.</param>
/// <param name="Entry">
/// The entry ID of an accepted proposal. The proposal has succeeded once an entry with this index and term is applied.
/// </param>
public readonly record struct ProposalResult(ProposalOutcome Outcome, EntryId Entry);

/// <summary>Whether a proposal was accepted, or the reason for its rejection.</summary>
public enum ProposalOutcome
{
    /// <summary>The leader has appended the proposal to its log. Until it is committed, another leader may replace it.</summary>
    Accepted,

    NotLeader,

    /// <summary>A leadership transfer is in progress. Retry with the next leader.</summary>
    TransferInProgress,

    /// <summary>The uncommitted entries exceed <see cref="ConsensusOptions.UncommittedBytesMax"/>.</summary>
    Overloaded,

    /// <summary>The previous configuration change has not been applied yet.</summary>
    ChangeInProgress,

    /// <summary>The change is not valid for the current configuration.</summary>
    InvalidChange,
}
