// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;

namespace Raft.KeyValue.Compacting;

/// <summary>
/// The records that the <see cref="Marker"/> has found in a part of the compacted history, until the <see cref="Sweep"/> deletes them. The
/// lists are sorted in descending order, so that the sweep can take from their ends.
/// </summary>
/// <param name="CompactedRevision">The compacted revision at the time of marking.</param>
internal sealed record Garbage(long CompactedRevision)
{
    /// <summary>The exclusive end of the marked changes.</summary>
    public ChangePosition End { get; set; }

    /// <summary>The large values that the changes have replaced, except for those in <see cref="ValueRuns"/>.</summary>
    public List<ChangePosition> Values { get; } = [];

    public Stack<(ChangePosition First, ChangePosition Last, int Count)> ValueRuns { get; } = [];

    /// <summary>The store keys of the changes' entries in the history index.</summary>
    public List<byte[]> IndexKeys { get; } = [];

    /// <summary>The user keys that were still deleted, except for those in <see cref="TombstoneRuns"/>.</summary>
    public List<byte[]> Tombstones { get; } = [];

    /// <summary>Ranges of store keys that contained only compacted tombstones.</summary>
    public Stack<(byte[] First, byte[] End)> TombstoneRuns { get; } = [];

    /// <summary>Consecutive parts at the start of the marked changes, with their total <see cref="RecordSize"/>.</summary>
    public Queue<(ChangePosition End, int Count, long Bytes)> ChangeRuns { get; } = [];
}
