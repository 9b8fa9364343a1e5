// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>Handles append requests on a follower (AppendEntries in figure 2 of the Raft paper).</summary>
internal static class AppendEntries
{
    public static void HandleAppendRequest(RaftState raft, Message request)
    {
        if (!IsContiguous(request))
            return;

        raft.ReceiveLeaderCommit(request.Commit);
        var previous = request.Log;
        if (previous.Index < raft.CommitIndex)
        {
            // The request is stale. This log already matches the leader's up to the commit index, so acknowledge that index.
            Acknowledge(raft, request.From, raft.CommitIndex);
            return;
        }

        if (!raft.Rules.MatchesPrevious(previous.Term, raft.Log.FindTerm(previous.Index)))
        {
            Reject(raft, request, hint: raft.Log.LastWithTermAtMost(previous.Term, previous.Index));
            return;
        }

        Append(raft, request.Entries);

        // Commit no further than the last entry in the request, because later entries may differ from the leader's log (step 5).
        var last = new LogIndex(previous.Index.Value + (ulong)request.Entries.Count);
        if (request.Commit > raft.CommitIndex)
            CommitRule.FollowLeaderCommit(raft, LogIndex.Max(raft.CommitIndex, LogIndex.Min(request.Commit, last)));
        Acknowledge(raft, request.From, last);
    }

    /// <summary>
    /// Acknowledges that the log matches the leader's up to an index. The response is sent once those entries are durable.
    /// </summary>
    public static void Accept(RaftState raft, MemberId leader, LogIndex upTo) => raft.Send(new Message
    {
        Kind = MessageKind.AppendResponse,
        From = raft.Id,
        To = leader,
        Term = raft.CurrentTerm,
        Log = new EntryId(raft.Log.TermAt(upTo), upTo),
        Commit = raft.Writes.DurableCommit,
    });

    public static void Reject(RaftState raft, Message request, EntryId hint) => raft.Send(new Message
    {
        Kind = MessageKind.AppendResponse,
        From = raft.Id,
        To = request.From,
        Term = raft.CurrentTerm,
        Log = request.Log,
        Reject = true,
        Hint = hint,
        Commit = raft.Writes.DurableCommit,
    });

    /// <summary>A backlogged member stays silent. The leader assumes a loss and asks again, but sends no further entries.</summary>
    private static void Acknowledge(RaftState raft, MemberId leader, LogIndex upTo)
    {
        if (!raft.Health.IsBacklogged)
            Accept(raft, leader, upTo);
    }

    /// <summary>
    /// Removes the first conflicting entry and all that follow it, and appends the new entries (steps 3 and 4).
    /// </summary>
    private static void Append(RaftState raft, IReadOnlyList<LogEntry> entries)
    {
        foreach (var entry in entries)
        {
            if (entry.Id.Index <= raft.Log.Last.Index)
            {
                if (!raft.Rules.Conflicts(entry.Id.Term, raft.Log.TermAt(entry.Id.Index)))
                    continue;
                raft.TruncateLog(from: entry.Id.Index);
            }

            raft.Log.Append(entry);
        }
    }

    /// <summary>
    /// Whether the entries have consecutive indexes and non-decreasing terms, as they do in every request from a correct leader.
    /// </summary>
    private static bool IsContiguous(Message request)
    {
        var previous = request.Log;
        foreach (var entry in request.Entries)
        {
            if (entry.Id.Index != previous.Index.Next || entry.Id.Term < previous.Term || entry.Id.Term > request.Term)
                return false;
            previous = entry.Id;
        }

        return true;
    }
}
