// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue.Leases;

namespace Raft.Node.Applying;

/// <summary>Entries that were applied together, with their effects outside the store.</summary>
/// <param name="MembersChanged">Whether the configuration or any member's name or URLs have changed.</param>
/// <param name="HasForwardedProposal">
/// Whether a follower forwarded one of the proposals. That follower cannot respond to its client until it has applied the entry too.
/// </param>
/// <param name="LeaseChanges">The lease grants, revocation batches and completed revocations.</param>
internal readonly record struct AppliedBatch(
    IReadOnlyList<LogEntry> Entries, bool MembersChanged, bool HasForwardedProposal, IReadOnlyList<LeaseChange> LeaseChanges);
