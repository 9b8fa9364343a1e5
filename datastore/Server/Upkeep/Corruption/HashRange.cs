// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Upkeep.Corruption;

/// <summary>The range of revisions that a hash covers. The hash includes all data that is readable at any revision in the range.</summary>
/// <param name="Revision">The newest revision.</param>
/// <param name="CompactedRevision">The oldest revision, or -1 if the store was never compacted.</param>
internal readonly record struct HashRange(long Revision, long CompactedRevision)
{
    public bool IsEmpty => Revision < CompactedRevision;

    /// <summary>Returns the range that both members can hash. Their current and compacted revisions may differ.</summary>
    public HashRange Intersect(HashRange other) =>
        new(Math.Min(Revision, other.Revision), Math.Max(CompactedRevision, other.CompactedRevision));
}
