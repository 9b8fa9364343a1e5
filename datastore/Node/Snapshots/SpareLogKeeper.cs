// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Inputs;

namespace Raft.Node.Snapshots;

/// <summary>Reads the spare log for the consensus core and the archive, and trims it as <see cref="LogRetention"/> says.</summary>
internal sealed class SpareLogKeeper(NodeOptions options, ConsensusModule consensus, NodePorts ports, Inbox inbox, SnapshotSender snapshots)
{
    /// <summary>The oldest entry that is offered to readers. Its segment may start earlier.</summary>
    private LogIndex _oldest;

    public void Trim(SpaceReport space)
    {
        if (ports.SpareLog is not { } log)
            return;

        var status = consensus.Status;
        _oldest = LogIndex.Max(_oldest, log.Oldest);
        var retained = LogRetention.FindOldest(
            options, log.Segments, space, status.Base.Index, FindNeeded(status), options.UnixTimeMs?.Invoke() ?? 0);
        _oldest = LogIndex.Max(_oldest, retained);
        consensus.SpareLogStartsAfter(_oldest);
        log.DropBefore(_oldest);
    }

    /// <summary>Reports a snapshot that replaces the log. Until that is durable, the disk has entries that were never committed.</summary>
    public void HandleSnapshot(LogIndex last) => _oldest = LogIndex.Max(_oldest, last);

    public void Load(EntryLoad load)
    {
        var reading = ReadAsync(load.From, consensus.Status);
        inbox.PostWhenCompleted(reading, error => consensus.EntriesLoaded(load, error is null ? reading.Result : throw error));
    }

    /// <summary>Returns null if the spare log does not have the entry. Safe to call from any thread.</summary>
    public async Task<(EntryId Previous, IReadOnlyList<LogEntry> Entries)?> ReadAsync(LogIndex from, ConsensusStatus status)
    {
        try
        {
            return ports.SpareLog is { } log && from > status.LastDiscarded && from <= status.Base.Index
                ? await log.ReadAsync(from, status.Base.Index).ConfigureAwait(false)
                : null;
        }
        catch (IOException error)
        {
            ports.SpareLogLost(error);
            return null;
        }
    }

    /// <summary>
    /// Returns the lowest index from which a follower can continue. A follower is silent while it installs a snapshot, so the snapshot
    /// counts even then.
    /// </summary>
    private LogIndex? FindNeeded(ConsensusStatus status) => status.Progress
        .Where(member => member.Key != status.Id)
        .Select(member => snapshots.GetSentIndex(member.Key) is { } sent && sent > member.Value.Match ? sent
            : member.Value.RecentlyActive ? member.Value.Match
            : (LogIndex?)null)
        .Where(index => index >= _oldest)
        .Min();
}
