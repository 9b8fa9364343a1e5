// SPDX-License-Identifier: Apache-2.0

namespace Raft.Client.Reading;

/// <summary>A compaction has removed a revision that a watch needs.</summary>
public sealed class HistoryCompactedException(long compacted, long needed)
    : Exception($"the source has compacted its history up to revision {compacted}, but revision {needed} is needed");
