// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Server.Upkeep.Corruption;

/// <summary>The hashes computed by this member and a peer for the same range.</summary>
/// <param name="Member">The peer's member ID.</param>
/// <param name="Range">The range that both hashes cover.</param>
/// <param name="OtherHash">The peer's hash.</param>
/// <param name="OwnHash">This member's hash.</param>
internal readonly record struct HashComparison(ulong Member, HashRange Range, uint OtherHash, uint OwnHash)
{
    public bool IsEqual => OtherHash == OwnHash;
}

/// <summary>
/// Determines which members are corrupt by comparing their hashes. Members that have applied the same log must have the same data.
/// </summary>
internal static class CorruptionVerdict
{
    /// <summary>The member ID used in the alarm when the corrupt member cannot be identified, as in etcd.</summary>
    public const ulong UnknownMember = 0;

    /// <summary>
    /// Whether a starting member can serve clients. If any peer reports a different hash, this member may serve only if its hash matches
    /// that of a majority of the responding members.
    /// </summary>
    public static bool CanServe(IReadOnlyList<HashComparison> comparisons)
    {
        var equal = comparisons.Count(comparison => comparison.IsEqual);
        return equal == comparisons.Count || IsMajority(1 + equal, comparisons);
    }

    /// <summary>
    /// Returns the members whose hash differs from the majority's, or <see cref="UnknownMember"/> if no hash has a majority. Members that
    /// did not respond are ignored.
    /// </summary>
    /// <param name="self">The ID of the member that runs the check.</param>
    /// <param name="comparisons">The comparisons with the members that responded.</param>
    /// <returns>The IDs in ascending order; empty if all hashes are equal.</returns>
    public static IReadOnlyList<ulong> FindCorruptMembers(ulong self, IReadOnlyList<HashComparison> comparisons)
    {
        if (comparisons.All(comparison => comparison.IsEqual))
        {
            return [];
        }

        // All peers that match this member form one group, even if they were compared over different ranges. The remaining peers are
        // grouped by range and hash.
        List<ulong> ownGroup = [self, .. comparisons.Where(comparison => comparison.IsEqual).Select(comparison => comparison.Member)];
        var otherGroups = comparisons.Where(comparison => !comparison.IsEqual)
            .GroupBy(comparison => (comparison.Range, comparison.OtherHash), comparison => comparison.Member)
            .Select(group => group.ToList());
        var majority = otherGroups.Prepend(ownGroup).FirstOrDefault(group => IsMajority(group.Count, comparisons));
        return majority is null
            ? [UnknownMember]
            : [.. comparisons.Select(comparison => comparison.Member).Append(self).Except(majority).Order()];
    }

    /// <summary>
    /// Whether a peer reports revisions that no healthy member could have. Such revisions prove corruption without a hash comparison.
    /// </summary>
    /// <param name="before">This member's revision range before the request was sent.</param>
    /// <param name="after">
    /// This member's revision range after receiving the response and catching up with the leader.
    /// </param>
    /// <param name="other">The peer's revision range.</param>
    /// <param name="isCurrent">Whether the peer caught up with the leader before responding.</param>
    public static bool IsImpossible(HashRange before, HashRange after, HashRange other, bool isCurrent) =>
        other.Revision > after.Revision
        || other.CompactedRevision > after.CompactedRevision
        || (isCurrent && (other.Revision < before.Revision || other.CompactedRevision < before.CompactedRevision));

    /// <summary>Whether the given count is a majority of the compared members, including this member.</summary>
    private static bool IsMajority(int members, IReadOnlyList<HashComparison> comparisons) => members >= Quorum.Size(1 + comparisons.Count);
}
