// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Node.Requests;

/// <summary>
/// Tracks proposals that are waiting to be appended and proposals that are already in this member's log. An entry ID (term and index) is
/// unique in the history of a cluster. When an entry is applied, its ID therefore identifies the proposal that it completes.
/// </summary>
internal sealed class ProposalQueue
{
    private readonly Dictionary<LogIndex, PendingProposal> _inLog = [];
    private List<PendingProposal> _held = [];

    /// <summary>The proposals that this member has forwarded, and expects to find in the log.</summary>
    public OriginTable Forwarded { get; } = new();

    /// <summary>The number of log indexes that have a pending proposal.</summary>
    public int InLog => _inLog.Count;

    /// <summary>The number of proposals that failed because their log entry was superseded by another entry or a snapshot.</summary>
    public long Failed { get; private set; }

    /// <summary>Holds a proposal that cannot be appended or forwarded yet, so that it can be retried later.</summary>
    /// <param name="reason">The error to report if the proposal expires in the meantime.</param>
    public void Hold(PendingProposal proposal, NodeError reason)
    {
        proposal.HoldReason = reason;
        _held.Add(proposal);
    }

    /// <summary>Removes and returns the held proposals.</summary>
    public IReadOnlyList<PendingProposal> TakeHeld()
    {
        if (_held.Count == 0)
            return [];
        var held = _held;
        _held = [];
        return held;
    }

    /// <summary>
    /// Adds a proposal that was appended to the log. An older proposal at the same index is kept, because its outcome is still undecided:
    /// another member may have its entry, become the leader and commit it (Raft paper, figure 8).
    /// </summary>
    public void Add(PendingProposal proposal, EntryId entry)
    {
        proposal.Entry = entry;
        _inLog.Remove(entry.Index, out var older);
        proposal.OlderAtIndex = older;
        _inLog.Add(entry.Index, proposal);
    }

    /// <summary>
    /// Removes all proposals at an applied entry's index. Returns the proposal that matches the entry, if any, and rejects the rest,
    /// because they can no longer be committed.
    /// </summary>
    public PendingProposal? Take(EntryId applied)
    {
        if (!_inLog.Remove(applied.Index, out var proposal))
            return null;

        PendingProposal? completed = null;
        for (; proposal is not null; proposal = proposal.OlderAtIndex)
        {
            if (proposal.Entry == applied)
            {
                completed = proposal;
            }
            else
            {
                Failed++;
                proposal.Reject(NodeError.LeaderChanged, isDefiniteError: true);
            }
        }

        return completed;
    }

    /// <summary>
    /// Rejects the proposals whose entries were replaced by a snapshot. It is unknown whether these proposals took effect.
    /// </summary>
    public void RemoveSuperseded(LogIndex upTo)
    {
        Forwarded.Clear();
        foreach (var index in _inLog.Keys.Where(index => index <= upTo).ToList())
        {
            _inLog.Remove(index, out var proposal);
            for (; proposal is not null; proposal = proposal.OlderAtIndex)
            {
                Failed++;
                proposal.Reject(NodeError.LeaderFailed, isDefiniteError: false);
            }
        }
    }

    /// <summary>Removes expired proposals. Otherwise they would accumulate while nothing is committed.</summary>
    public void RemoveCompleted()
    {
        foreach (var (index, proposal) in _inLog)
        {
            if (proposal.IsCompleted)
                _inLog.Remove(index);
        }

        Forwarded.RemoveCompleted();
        _held.RemoveAll(static proposal => proposal.IsCompleted);
    }
}
