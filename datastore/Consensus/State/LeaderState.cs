// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.State;

/// <summary>Volatile state on leaders (Raft paper, figure 2). A new instance is created each time this member is elected.</summary>
internal sealed class LeaderState
{
    public LeaderState(RaftState raft)
    {
        Configure(raft);

        // A new leader assumes that all members are active until the first quorum check.
        foreach (var member in Members)
            member.RecentlyActive = true;
        for (var index = raft.CommitIndex.Next; index <= raft.Log.Last.Index; index = index.Next)
            UncommittedBytes += raft.Log[index].Data.Length;
        LastChange = raft.Log.Last.Index;
    }

    /// <summary>
    /// The progress of each voter and learner, including the leader itself, ordered by ID. An array is used because a linear search through
    /// a few members is faster than a dictionary lookup.
    /// </summary>
    public Progress[] Members { get; private set; } = [];

    public int HeartbeatElapsed { get; set; }

    /// <summary>Total size of the uncommitted entries, in bytes.</summary>
    public long UncommittedBytes { get; private set; }

    /// <summary>
    /// The index that must be applied before the next configuration change is accepted. This is the index of the latest change. A new
    /// leader starts with its last log index, because any inherited entry may be a change.
    /// </summary>
    public LogIndex LastChange { get; set; }

    /// <summary>The member removal that is in the log but has not taken effect yet, if any.</summary>
    public (MemberId Member, LogIndex Index) PendingRemoval { get; set; }

    /// <summary>The target of the leadership transfer in progress, or <see cref="MemberId.None"/>.</summary>
    public MemberId TransferTarget { get; set; }

    /// <summary>Ticks since the leadership transfer was requested.</summary>
    public int TransferElapsed { get; set; }

    /// <summary>How the commit index follows the end of the log.</summary>
    public Lag Commits { get; } = new();

    /// <inheritdoc cref="ConsensusRules.IsCutOff"/>
    public bool IsCutOff { get; set; }

    public ReadQueue Reads { get; } = new();

    public Progress? Find(MemberId id)
    {
        foreach (var member in Members)
        {
            if (member.Id == id)
                return member;
        }

        return null;
    }

    /// <summary>Adopts the current configuration, preserving the progress of existing members.</summary>
    public void Configure(RaftState raft)
    {
        var ids = raft.Configuration.Members.Order().ToArray();
        var members = new Progress[ids.Length];
        for (var i = 0; i < ids.Length; i++)
        {
            members[i] = Find(ids[i]) ?? new Progress(ids[i], next: raft.Log.Last.Index.Next);
            members[i].IsVoter = raft.Rules.CountsInQuorum(raft.Configuration, ids[i]);
        }

        Members = members;
    }

    public void AddUncommitted(LogEntry entry) => UncommittedBytes += entry.Data.Length;

    public void RemoveUncommitted(RaftLog log, LogIndex from, LogIndex to)
    {
        for (var index = from; index <= to; index = index.Next)
            UncommittedBytes -= log[index].Data.Length;
    }
}
