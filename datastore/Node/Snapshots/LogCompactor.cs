// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Applying;
using Raft.Node.Inputs;

namespace Raft.Node.Snapshots;

/// <summary>
/// Removes old entries from the log (Raft paper, §7). The store is flushed first, in the background, because the entries are needed for
/// crash recovery until their effects are durable.
/// </summary>
internal sealed class LogCompactor(
    NodeOptions options, ConsensusModule consensus, NodePorts ports, Inbox inbox, SnapshotSender snapshots, StoreHalt halt)
{
    private readonly LogCompactionPolicy _policy = new(options);
    private bool _isFlushing;

    /// <summary>The number of log compactions since startup.</summary>
    public long Compactions { get; private set; }

    /// <summary>Counts the entries that were applied before the last restart towards the compaction thresholds.</summary>
    public void Recover(IReadOnlyList<LogEntry> applied) => _policy.AddApplied(applied);

    /// <summary>Counts applied entries, and compacts the log when a threshold is reached.</summary>
    public void HandleApplied(IReadOnlyList<LogEntry> entries)
    {
        _policy.AddApplied(entries);
        if (!_policy.IsDue || _isFlushing)
            return;

        _isFlushing = true;
        _policy.HandleFlushStarted();
        var flushed = entries[^1].Id.Index;
        inbox.PostWhenCompleted(ports.State.FlushAsync(), error =>
        {
            _isFlushing = false;
            if (error is null)
                CompactLog(flushed);
            else
                halt.Handle(new IOException("Failed to flush the store. The log can no longer be compacted.", error));
        });
    }

    /// <summary>Reports that a snapshot has replaced the log up to an index.</summary>
    public void HandleSnapshot(LogIndex last) => _policy.HandleCompacted(last);

    private void CompactLog(LogIndex flushed)
    {
        var status = consensus.Status;
        var last = _policy.GetCompactionIndex(flushed, GetLowestMatch(status));
        if (last <= status.Base.Index)
            return;

        consensus.Compact(last);
        _policy.HandleCompacted(last);
        ports.Log.CompactUpTo(consensus.Status.Base);
        Compactions++;
    }

    /// <summary>
    /// Returns the lowest match index among active followers, or null if there are none. For a follower that is receiving a snapshot, the
    /// snapshot's last index is used, because the follower needs only the entries after it.
    /// </summary>
    private LogIndex? GetLowestMatch(ConsensusStatus status)
    {
        LogIndex? lowest = null;
        foreach (var (member, progress) in status.Progress)
        {
            if (member == status.Id || !progress.RecentlyActive)
                continue;

            var match = progress.ReceivingSnapshot && snapshots.GetSentIndex(member) is { } sent
                ? LogIndex.Max(sent, progress.Match)
                : progress.Match;
            lowest = lowest is { } other ? LogIndex.Min(other, match) : match;
        }

        return lowest;
    }
}
