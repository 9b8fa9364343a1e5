// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Migration;

/// <summary>
/// The cluster versions that have changed what a log entry writes. The entries in an old log or archive are applied under the version in
/// their store, so that each keeps its result on all members.
/// </summary>
public static class FormerVersions
{
    /// <summary>The version of data that records none.</summary>
    public const uint Unrecorded = 2;

    /// <summary>The first version with store format 5.</summary>
    public const uint SeparateValues = 3;

    /// <summary>The first version in which the store records when its revisions were written.</summary>
    public const uint RevisionTimes = 6;

    /// <summary>The first version in which the files of the store can contain range deletions.</summary>
    public const uint RangeDeletions = 9;

    /// <summary>The bump of a forced promotion whose entry names no revision, as before version 10. It must never change.</summary>
    public const long ForcedPromotionBump = 1_000_000_000;
}
