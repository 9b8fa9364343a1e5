// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.State;

/// <summary>Results for the caller that <see cref="ConsensusModule.TakeOutput"/> has not returned yet.</summary>
internal sealed class PendingOutput
{
    public List<Message> Messages { get; } = [];

    public List<EntryLoad> Loads { get; } = [];

    public List<ReleasedRead> ReleasedReads { get; } = [];

    public List<ulong> DroppedReads { get; } = [];

    /// <summary>A received snapshot that replaces the log and the state machine.</summary>
    public SnapshotMetadata? Snapshot { get; set; }

    public bool IsEmpty => Messages.Count == 0 && ReleasedReads.Count == 0 && DroppedReads.Count == 0 && Snapshot is null;

    public SnapshotMetadata? TakeSnapshot()
    {
        var snapshot = Snapshot;
        Snapshot = null;
        return snapshot;
    }

    /// <summary>Empties a list and returns its items.</summary>
    public static T[] Take<T>(List<T> items)
    {
        if (items.Count == 0)
            return [];
        var taken = items.ToArray();
        items.Clear();
        return taken;
    }
}
