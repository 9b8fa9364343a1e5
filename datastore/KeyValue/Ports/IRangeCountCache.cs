// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;

namespace Raft.KeyValue.Ports;

/// <summary>
/// Caches the number of keys in large ranges. Entries never have to be invalidated, because the count at a given revision never changes.
/// Implementations must be thread-safe.
/// </summary>
internal interface IRangeCountCache
{
    /// <summary>
    /// Returns the closest entry that has the same end, starts at or before <paramref name="first"/>, and was counted between the two
    /// revisions (inclusive). Returns null if there is none.
    /// </summary>
    RangeCount? Find(ByteString first, ByteString end, long oldestRevision, long revision);

    /// <summary>Adds an entry. The cache may ignore it.</summary>
    void Add(RangeCount count);
}

internal sealed record RangeCount(ByteString First, ByteString End, long Revision, long Keys);
