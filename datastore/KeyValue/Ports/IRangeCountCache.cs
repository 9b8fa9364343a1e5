// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;

namespace Raft.KeyValue.Ports;

/// <summary>
/// Caches counts for clients that read a range in pages. Entries never have to be invalidated, because the count at a given revision never
/// changes. Implementations must be thread-safe.
/// </summary>
internal interface IRangeCountCache
{
    /// <summary>Returns the closest entry with the same end and revision that starts at or before <paramref name="first"/>.</summary>
    RangeCount? Find(ByteString first, ByteString end, long revision);

    /// <summary>Adds an entry. The cache may ignore it.</summary>
    void Add(RangeCount count);
}

internal sealed record RangeCount(ByteString First, ByteString End, long Revision, long Keys);
