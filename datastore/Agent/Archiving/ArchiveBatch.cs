// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;

namespace Raft.Agent.Archiving;

/// <summary>The entries that have been received since the previous batch. The segment is empty if the cluster was idle.</summary>
/// <param name="CompleteAt">With this batch, the chain contains every write that was acknowledged before this time.</param>
internal sealed record ArchiveBatch(ArchiveSegment Segment, DateTimeOffset? CompleteAt)
{
    public HistoryDescription? History { get; init; }
}
