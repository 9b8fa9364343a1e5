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
                if (member.Next <= raft.Log.Base.Index)
                    Snapshots.Send(raft, member);
                else
                    SendAppend(raft, member, ref entries);
            }
        }
    }

    /// <summary>Sends one append request, even if there are no new entries.</summary>
    /// <param name="entries">The entries of the previous request. They are reused if they start at the same index.</param>
    public static void SendAppend(RaftState raft, Progress member, ref LogEntry[] entries)
    {
        var previous = member.Next.Previous;
        var commit = Membership.CommitIndexFor(raft, member);
        var sent = member.CanSend(raft.Options.AppendsInFlightMax) ? GetEntries(raft, member.Next, ref entries) : [];
        raft.Send(new Message
        {
            Kind = MessageKind.AppendRequest,
            From = raft.Id,
            To = member.Id,
            Term = raft.CurrentTerm,
            Log = new EntryId(raft.Log.TermAt(previous), previous),
            Commit = commit,
            Entries = sent,
        });
        member.RecordSent(new LogIndex(previous.Value + (ulong)sent.Length), commit);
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
        if (raft.LeaderState?.Find(id) is { State: ReplicationState.Replicate } member)
            member.BecomeProbe(member.Match.Next);
    }

    private static bool IsAppendDue(RaftState raft, Progress member)
    {
        if (member.NeedsLossCheck)
            return true;
        if (!member.CanSend(raft.Options.AppendsInFlightMax))
            return false;

        // The member needs a snapshot because its next entry has been compacted. Snapshots are expensive, so send one only to an active
        // member.
        if (member.Next <= raft.Log.Base.Index)
            return member.RecentlyActive && member.SnapshotPause == 0;
        return member.State == ReplicationState.Probe
            || member.Next <= raft.Log.Last.Index
            || (!raft.DefersCommitUpdates && member.SentCommit < Membership.CommitIndexFor(raft, member));
    }

    private static LogEntry[] GetEntries(RaftState raft, LogIndex from, ref LogEntry[] entries)
    {
        if (from > raft.Log.Last.Index)
            return [];
        if (entries.Length == 0 || entries[0].Id.Index != from)
            entries = raft.Log.Slice(from, raft.Log.LimitBytes(from, raft.Log.Last.Index, raft.Options.AppendBytesMax));
        return entries;
    }

    private static void Acknowledge(RaftState raft, Progress member, LogIndex index)
    {
        Invariant.Holds(
            index <= raft.Log.Last.Index,
            $"{member.Id} must not acknowledge {index}: the last entry of the leader's log is {raft.Log.Last}");
        var hasIncreased = member.Acknowledge(index);
        var isProbeAccepted = member.State == ReplicationState.Probe && index >= member.Match;
        var isSnapshotInstalled = member.State == ReplicationState.Snapshot && member.Match >= raft.Log.Base.Index;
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
                var match = raft.Log.LastWithTermAtMost(response.Hint.Term, response.Hint.Index);
                member.BecomeProbe(LogIndex.Min(match.Index, response.Log.Index.Previous).Next);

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
