// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.World;
using Raft.World.Checks;

namespace Raft.Simulation.Exhaustive;

/// <summary>An action of a member whose safety depends on the earlier actions of all members. Equal deeds are one object.</summary>
internal abstract class Deed
{
    /// <param name="holders">A bit for each member, by ID, that has an applied entry on its disk.</param>
    /// <exception cref="SafetyViolationException">The deed contradicts the history.</exception>
    public abstract void AddTo(ClusterHistory history, int holders);

    public sealed class Logged(MemberId member, EntryId previous, LogEntry entry) : Deed
    {
        public override void AddTo(ClusterHistory history, int holders) => history.Checker.CheckLogged(member, previous, entry);
    }

    public sealed class Led(MemberId member, Term term, MemberLog log) : Deed
    {
        public override void AddTo(ClusterHistory history, int holders) =>
            history.Checker.CheckLeader(member, term, log.Last.Index, log.Holds);
    }

    public sealed class Voted(Message vote) : Deed
    {
        // The member has already compared the vote with its real disk.
        public override void AddTo(ClusterHistory history, int holders) =>
            history.Checker.CheckSent(vote, vote.Term, new(vote.Term, vote.To, LogIndex.Zero), static _ => true);
    }

    public sealed class Applied(MemberId member, Term term, LogEntry entry) : Deed
    {
        public EntryId Entry => entry.Id;

        public override void AddTo(ClusterHistory history, int holders)
        {
            history.CheckCommitted(member, entry, voter => (holders & (1 << (int)voter.Value)) != 0);
            history.Checker.CheckApplied(member, term, entry);
        }
    }
}

/// <summary>One state of the safety checker. It is part of a cluster state, because equal members can have different pasts.</summary>
internal sealed class HistoryNode(ClusterHistory history, ulong hash)
{
    public ClusterHistory History => history;

    public ulong Hash => hash;

    public ulong ConfigurationHash { get; } = ObjectGraph.Hash(history.Configuration);

    public Dictionary<(Deed Deed, int Holders), HistoryNode?> Edges { get; } = [];
}

/// <summary>The states of the safety checker, which runs once for each pair of a state and a deed.</summary>
internal sealed class HistoryGraph
{
    private readonly Dictionary<ulong, HistoryNode> _nodes = [];

    public HistoryNode NodeOf(ClusterHistory history)
    {
        var hash = ObjectGraph.Hash(history);
        return _nodes.TryGetValue(hash, out var node) ? node : _nodes[hash] = new(history, hash);
    }

    /// <summary>Returns the history after a deed, or null if the deed violates a rule.</summary>
    public HistoryNode? Follow(HistoryNode from, Deed deed, MemberNode[] members)
    {
        var holders = 0;
        foreach (var node in members)
        {
            if (deed is Deed.Applied applied && node.Member.HoldsDurably(applied.Entry))
                holders |= 1 << (int)node.Member.Id.Value;
        }

        return from.Edges.TryGetValue((deed, holders), out var to) ? to : from.Edges[(deed, holders)] = Run(from, deed, holders);
    }

    private HistoryNode? Run(HistoryNode from, Deed deed, int holders)
    {
        var history = ObjectGraph.Copy(from.History);
        try
        {
            deed.AddTo(history, holders);
            return NodeOf(history);
        }
        catch (SafetyViolationException)
        {
            return null;
        }
    }
}
