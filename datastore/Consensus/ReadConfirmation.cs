// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>
/// The part of a follower's request for a read index that can confirm the leader: the sender was still in this term after all reads of
/// the request had arrived. Reads that arrive later need a new confirmation.
/// </summary>
public readonly record struct ReadConfirmation(MemberId Sender, Term Term);
