// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Raft.Consensus;
using Raft.World.Rules;

namespace Raft.Simulation.Exhaustive;

/// <summary>
/// Tries every order of events in a situation, breadth first, so that the first counterexample is a shortest one. Loss needs no event: a
/// lost message is one that an order never delivers.
/// </summary>
internal sealed class Explorer
{
    private readonly Dictionary<ulong, ExploredState> _seen = [];
    private readonly HashSet<ulong> _healed = [];
    private readonly HistoryGraph _histories = new();
    private readonly List<int> _pending = [];
    private readonly Situation _situation;
    private readonly MemberGraph _members;
    private readonly MemberInput _sync, _apply, _twice;
    private List<ExploredState> _frontier = [];

    public Explorer(Situation situation, BrokenRule rule)
    {
        (_situation, _members) = (situation, new(rule));
        (_sync, _apply, _twice) = (_members.InputOf("sync"), _members.InputOf("apply"), _members.InputOf("twice"));
        var start = new LabReplay(situation, rule, []);
        (Counterexample, Members) = (start.Counterexample, start.Cluster.Members.Count);
        _pending.AddRange(situation.Events.Select(text => _members.InputOf(text).Id));
        _pending.AddRange(start.Cluster.Network.InFlight.Select(flight => _members.InputOf("now", flight.Message).Id));
        Visit([.. start.Cluster.Members.Select(_members.NodeOf)], _histories.NodeOf(start.Cluster.History), null, default);
    }

    public Counterexample? Counterexample { get; private set; }

    public long States { get; private set; }

    public int Members { get; }

    public int Recoveries => _healed.Count;

    /// <summary>The length up to which all orders of events were tried.</summary>
    public int Depth { get; private set; }

    /// <summary>The states that take exactly <see cref="Depth"/> events.</summary>
    public IReadOnlyList<ExploredState> Frontier => _frontier;

    /// <summary>Whether longer orders lead to no new state.</summary>
    public bool IsComplete => _frontier.Count == 0 && Counterexample is null;

    /// <summary>Continues until a rule is violated, no state is left, or the orders have the given length.</summary>
    public Explorer RunTo(int depth)
    {
        for (; Depth < depth && _frontier.Count > 0 && Counterexample is null; Depth++)
        {
            (var states, _frontier) = (_frontier, []);
            foreach (var state in states.TakeWhile(_ => Counterexample is null))
                Expand(state);
        }

        return this;
    }

    private void Expand(ExploredState state)
    {
        for (byte position = 0; position < state.Members.Length; position++)
        {
            if (state.Members[position].Member is not { Core: { } core } member)
                continue;
            Try(state, new(_sync, position));
            if (member.IsLagging)
                Try(state, new(_apply, position));
            for (var i = 0; i < state.Pending.Length; i++)
            {
                var input = _members[state.Pending[i]];
                if (input == _twice || (i > 0 && state.Pending[i - 1] == input.Id))
                    continue;
                if (input.Verb is "get" or "ask" or "answer")
                    Try(state, new(input, position, (byte)state.History.History.Checker.LastApplied.Value));
                else if (input.Message is null)
                    Try(state, new(input, position));
                else if (input.Message.To == member.Id)
                    Deliver(state, new(input, position), core);
            }
        }
    }

    private void Deliver(ExploredState state, ExploredEvent delivery, ConsensusModule receiver)
    {
        // A follower's response to a vote request depends on how long ago it has heard from the leader, so try both cases.
        var dependsOnTime = delivery.Input.Message!.Kind is MessageKind.PreVoteRequest or MessageKind.VoteRequest
            && receiver.Role == Role.Follower && receiver.Leader != MemberId.None;
        for (byte detail = 0; detail <= (dependsOnTime ? 1 : 0); detail++)
        {
            Try(state, delivery with { Detail = detail });
            if (state.Pending.Contains(_twice.Id))
                Try(state, delivery with { Detail = detail, IsDuplicate = true });
        }
    }

    private void Try(ExploredState state, ExploredEvent next)
    {
        if (Counterexample is not null || _members.Follow(state.Members[next.Position], next.Input, next.Detail) is not { } edge)
            return;
        _pending.Clear();
        _pending.AddRange(state.Pending);
        _pending.Remove(next.IsDuplicate ? _twice.Id : next.Input.Id);
        MemberNode[] members = [.. state.Members];
        var history = Take(edge, members, state.History);
        if (next.Input.Message is { Kind: MessageKind.SnapshotRequest } snapshot
            && _members.Follow(members[snapshot.From.Value - 1], _members.InputOf($"sent {snapshot.To}")) is { } report)
            history = Take(report, members, history);

        if (history is not null)
            Visit(members, history, state, next);
        else
            Counterexample = new LabReplay(_situation, _members.Rule, state.Path.Append(next)).ExpectCounterexample();
    }

    /// <returns>The new history, or null if a rule is violated.</returns>
    private HistoryNode? Take(MemberEdge edge, MemberNode[] members, HistoryNode? history)
    {
        members[edge.To.Member.Id.Value - 1] = edge.To;
        _pending.AddRange(edge.Sent);
        for (var i = 0; i < edge.Deeds.Length && history is not null; i++)
            history = _histories.Follow(history, edge.Deeds[i], members);
        return edge.IsViolation ? null : history;
    }

    private void Visit(MemberNode[] members, HistoryNode history, ExploredState? parent, ExploredEvent last)
    {
        _pending.Sort();
        ref var latest = ref CollectionsMarshal.GetValueRefOrAddDefault(_seen, Hash(history.Hash, members, static one => one.Hash), out _);
        for (var similar = latest; similar is not null; similar = similar.Similar)
        {
            if (similar.Covers(CollectionsMarshal.AsSpan(_pending)))
                return;
        }

        _frontier.Add(latest = new(latest?.Members ?? members, history, [.. _pending], parent, last) { Similar = latest });
        States++;
        if (latest.Similar is null)
            Heal(latest);
    }

    /// <summary>
    /// Any state is a final one if the remaining messages are lost. After a power failure of all members, only their disks matter. Without
    /// one, a single state represents all with the same disks, roles and configurations.
    /// </summary>
    private void Heal(ExploredState state)
    {
        var disks = Hash(state.History.ConfigurationHash, state.Members, static one => one.DiskHash);
        if (_healed.Add(Hash(disks, state.Members, static one => one.RoleHash)))
            Counterexample ??= new LabReplay(_situation, _members.Rule, state.Path).Recover(losesPower: false);
        if (_healed.Add(disks))
            Counterexample ??= new LabReplay(_situation, _members.Rule, state.Path).Recover(losesPower: true);
    }

    private static ulong Hash(ulong hash, MemberNode[] members, Func<MemberNode, ulong> select)
    {
        foreach (var member in members)
            hash = ObjectGraph.Mix(hash, select(member));
        return hash;
    }
}
