// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>
/// Replicates the leader's log (Raft paper, §5.3). Append requests are sent when the caller takes the output, not for each proposal, so
/// that all proposals since the last output share a request.
/// </summary>
internal static class Replication
{
    public static bool HasAppends(RaftState raft)
    {
        if (raft.LeaderState is not { } leader)
            return false;
        foreach (var member in leader.Members)
        {
            if (member.Id != raft.Id && IsAppendDue(raft, member))
                return true;
        }

        return false;
    }

    public static void SendAppends(RaftState raft)
    {
        if (raft.LeaderState is not { } leader)
            return;

        // Followers that need the same entries share one copy of them.
        LogEntry[] entries = [];
        foreach (var member in leader.Members)
        {
            while (member.Id != raft.Id && IsAppendDue(raft, member))
            {
                if (SpareEntries.FindSource(raft, member) is { } log)
                    SendAppend(raft, log, member, ref entries);
                else if (member.Next > raft.LastDiscarded)
                    SpareEntries.Load(raft, member);
                else
                    Snapshots.Send(raft, member);
            }
        }
    }

    /// <summary>Sends one append request, even if there are no new entries.</summary>
    /// <param name="entries">The entries of the previous request. They are reused if they start at the same index.</param>
    public static void SendAppend(RaftState raft, RaftLog log, Progress member, ref LogEntry[] entries)
    {
        var previous = member.Next.Previous;
        var commit = Membership.CommitIndexFor(raft, member);
        var sent = member.CanSend(raft.Options) ? GetEntries(raft, log, member.Next, ref entries) : [];
        raft.Send(new Message
        {
            Kind = MessageKind.AppendRequest,
            From = raft.Id,
            To = member.Id,
            Term = raft.CurrentTerm,
            Log = new EntryId(log.TermAt(previous), previous),
            Commit = commit,
            Entries = sent,
        });

        var bytes = 0L;
        foreach (var entry in sent)
            bytes += entry.Data.Length;
        member.RecordSent(new LogIndex(previous.Value + (ulong)sent.Length), bytes, commit);
    }

    public static void HandleAppendResponse(RaftState raft, Message response)
    {
        if (raft.LeaderState?.Find(response.From) is not { } member)
            return;
        member.RecentlyActive = true;
        member.RecordDurableCommit(response.Commit);
        if (response.Reject)
            ResolveLogConflict(raft, member, response);
        else
            Acknowledge(raft, member, response.Log.Index);
    }

    /// <summary>Falls back to probing, one request at a time, because recent requests to the member were probably lost.</summary>
    public static void HandleUnreachable(RaftState raft, MemberId id)
    {
        if (raft.LeaderState?.Find(id) is not { } member)
            return;

        // The member may be down, so it needs no entries for now, and a further snapshot would not show that it is too slow.
        (member.Loaded, member.IsCatchingUpFromSnapshot) = (null, false);
        if (member.State == ReplicationState.Replicate)
            member.BecomeProbe(member.Match.Next);
    }

    private static bool IsAppendDue(RaftState raft, Progress member)
    {
        if (!member.NeedsLossCheck && !member.CanSend(raft.Options))
            return false;

        // The next entry has been compacted. Loads and snapshots are expensive, so only an active member gets them.
        if (SpareEntries.FindSource(raft, member) is null)
            return member is { RecentlyActive: true, IsLoading: false } && (member.Next > raft.LastDiscarded || member.SnapshotPause == 0);

        return member.NeedsLossCheck
            || member.State == ReplicationState.Probe
            || member.Next <= raft.Log.Last.Index
            || (!raft.DefersCommitUpdates && member.SentCommit < Membership.CommitIndexFor(raft, member));
    }

    private static LogEntry[] GetEntries(RaftState raft, RaftLog log, LogIndex from, ref LogEntry[] entries)
    {
        if (from > log.Last.Index)
            return [];
        if (entries.Length == 0 || entries[0].Id.Index != from)
            entries = log.Slice(from, log.LimitBytes(from, log.Last.Index, raft.Options.AppendBytesMax));
        return entries;
    }

    private static void Acknowledge(RaftState raft, Progress member, LogIndex index)
    {
        Invariant.Holds(
            index <= raft.Log.Last.Index,
            $"{member.Id} must not acknowledge {index}: the last entry of the leader's log is {raft.Log.Last}");
        var hasIncreased = member.Acknowledge(index);
        var isProbeAccepted = member.State == ReplicationState.Probe && index >= member.Match;
        var isSnapshotInstalled = member.State == ReplicationState.Snapshot && member.Match >= raft.LastDiscarded;
        if (isProbeAccepted || isSnapshotInstalled)
            member.BecomeReplicate();
        if (!hasIncreased)
            return;
        if (member.IsVoter)
            CommitRule.CommitByCounting(raft);
        LeadershipTransfer.TryFinish(raft, member);
    }

    /// <summary>
    /// Searches backwards for the last matching entry. The follower's hint skips all entries of a conflicting term in one step (Raft paper,
    /// §5.3; etcd raft does the same).
    /// </summary>
    private static void ResolveLogConflict(RaftState raft, Progress member, Message response)
    {
        if (!member.IsVoter && member.State != ReplicationState.Snapshot && response.Hint.Index < member.Match)
        {
            // The learner has lost entries, for example after a disk replacement. Resetting its progress is safe, because a learner's
            // acknowledgements do not count towards the quorum.
            member.Reset(response.Hint.Index.Next);
            return;
        }

        switch (member.State)
        {
            case ReplicationState.Replicate when response.Log.Index > member.Match:
                member.BecomeProbe(member.Match.Next);
                break;
            case ReplicationState.Probe when response.Log.Index == member.Next.Previous:
                var match = raft.Log.LastWithTermAtMost(response.Hint.Term, response.Hint.Index).Index;

                // The terms of the spare log are not in memory, so it cannot be searched. But committed entries always match.
                if (response.Log.Index < raft.Log.Base.Index)
                    match = LogIndex.Min(match, member.DurableCommit);
                member.BecomeProbe(LogIndex.Min(match, response.Log.Index.Previous).Next);

                // The voter has lost an entry that it previously acknowledged. It will stop at the next heartbeat, so avoid
                // probing again before then.
                if (response.Log.Index <= member.Match)
                    member.PauseProbing();
                break;
            default:
                // Ignore a stale response to an earlier request.
                break;
        }
    }
}
