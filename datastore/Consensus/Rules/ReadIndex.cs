// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>
/// Implements linearizable reads that bypass the log (ReadIndex; Raft thesis, §6.4). The leader records its commit index, confirms with a
/// round of heartbeats that it is still the leader, and serves the read once that index is applied.
/// </summary>
/// <remarks>
/// <para>
/// All reads that are pending when the caller takes the output share a round. The number of rounds in flight is limited, so a busy leader
/// serves more reads per round instead of sending more heartbeats. If a round's heartbeats are lost, the responses to the next regular
/// heartbeats confirm the round.
/// </para>
/// <para>
/// A follower's request can replace the round (not in the thesis). A round shows that a quorum was still in the leader's term after the
/// reads had arrived. None of these voters had then voted in a later term, so no later leader had committed anything. A follower that
/// sends its term after its reads have arrived shows the same about itself. If it and the leader are a quorum, no heartbeats are needed.
/// The request may have been delayed, so it proves nothing for other reads.
/// </para>
/// </remarks>
internal static class ReadIndex
{
    public static bool Request(RaftState raft, ulong context, ReadConfirmation? confirmation)
    {
        if (raft.LeaderState is not { } leader)
            return false;
        if (confirmation is { } given && ReplacesRound(raft, given))
            Release(raft, raft.Rules.ConfirmedReads(context, leader.Reads.All), readIndex: raft.CommitIndex);
        else
            leader.Reads.Add(context);
        return true;
    }

    public static bool CanStartRound(RaftState raft) =>
        raft.LeaderState is { } leader
        && leader.Reads.Pending.Count > 0
        && leader.Reads.RoundsInFlight < raft.Options.ReadRoundsInFlightMax
        && raft.Rules.CanRead(raft.Log.TermAt(raft.CommitIndex), raft.CurrentTerm);

    public static void StartRound(RaftState raft)
    {
        if (!CanStartRound(raft))
            return;
        var leader = raft.LeaderState!;
        if (raft.Rules.NeedsReadRound(raft.Rules.QuorumSize(raft.Configuration.Voters.Count)))
        {
            raft.ReadRound = raft.Rules.NextReadRound(raft.ReadRound);
            leader.Reads.StartRound(raft.ReadRound, readIndex: raft.CommitIndex);
            Heartbeats.SendRequests(raft, leader);
        }
        else
        {
            Release(raft, leader.Reads.Pending, readIndex: raft.CommitIndex);
            leader.Reads.ClearPending();
        }
    }

    /// <summary>
    /// Records a member's response to a round. The response also confirms all earlier rounds, because it proves that the member still
    /// followed this leader after those rounds had started.
    /// </summary>
    public static void Confirm(RaftState raft, Progress member, ulong round)
    {
        if (round <= member.ReadRound)
            return;
        member.ReadRound = round;
        ReleaseConfirmed(raft, raft.LeaderState!);
    }

    /// <summary>Releases the reads of all rounds that a quorum has confirmed.</summary>
    public static void ReleaseConfirmed(RaftState raft, LeaderState leader)
    {
        if (leader.Reads.RoundsInFlight == 0)
            return;
        Span<ulong> rounds = stackalloc ulong[leader.Members.Length];
        var voters = 0;
        foreach (var member in leader.Members)
        {
            if (member.IsVoter)
                rounds[voters++] = member.Id == raft.Id ? raft.ReadRound : member.ReadRound;
        }

        var confirmed = Quorum.Reached(rounds[..voters], raft.Rules.QuorumSize(raft.Configuration.Voters.Count));
        while (leader.Reads.TryComplete(confirmed, out var round))
            Release(raft, round.Reads, round.ReadIndex);
    }

    private static bool ReplacesRound(RaftState raft, ReadConfirmation confirmation) =>
        confirmation.Sender != raft.Id
        && raft.Rules.ConfirmsTerm(confirmation.Term, raft.CurrentTerm)
        && raft.Rules.CanConfirm(raft.Configuration, confirmation.Sender)
        && raft.Rules.IsPairQuorum(raft.Configuration.Voters.Count)
        && raft.Rules.CanReadAtOnce(raft.Log.TermAt(raft.CommitIndex), raft.CurrentTerm);

    private static void Release(RaftState raft, IReadOnlyList<ulong> reads, LogIndex readIndex)
    {
        for (var i = 0; i < reads.Count; i++)
            raft.Output.ReleasedReads.Add(new ReleasedRead(reads[i], readIndex));
    }
}
