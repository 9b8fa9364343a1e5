// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.World;
using Raft.World.Checks;
using Raft.World.Rules;

namespace Raft.Simulation.Exhaustive;

/// <summary>One state of one member. The member inside is never changed; inputs go to a copy.</summary>
internal sealed class MemberNode(ClusterMember member, ulong hash)
{
    public ClusterMember Member => member;

    public ulong Hash => hash;

    public ulong DiskHash { get; } = ObjectGraph.Hash(member.Disk);

    /// <summary>Equal for states with the same role and configuration.</summary>
    public ulong RoleHash { get; } = ObjectGraph.Hash((member.Core?.Role, member.Core?.State.Configuration));

    public Dictionary<(int Input, int Detail), MemberEdge?> Edges { get; } = [];
}

/// <summary>The result of an input.</summary>
/// <param name="Sent">The IDs of the inputs that deliver the messages.</param>
/// <param name="IsViolation">Whether a check has failed that needs no knowledge of other members.</param>
internal sealed record MemberEdge(MemberNode To, int[] Sent, Deed[] Deeds, bool IsViolation);

/// <summary>
/// The states of single members, and the inputs that lead from one to another. Millions of cluster states combine far fewer member states,
/// and the core is deterministic, so it runs only once for each pair of a state and an input.
/// </summary>
internal sealed class MemberGraph(BrokenRule rule) : IMemberHost
{
    private readonly Dictionary<ulong, MemberNode> _nodes = [];
    private readonly Dictionary<ulong, MemberInput> _inputsByHash = [];
    private readonly Dictionary<ulong, Deed> _knownDeeds = [];
    private readonly List<MemberInput> _inputs = [];
    private readonly List<int> _sent = [];
    private readonly List<Deed> _deeds = [];
    private bool _isViolation;

    public long Now => 0;

    public BrokenRule Rule => rule;

    public MemberInput this[int id] => _inputs[id];

    public MemberInput InputOf(string text, Message? message = null, FollowerRead? read = null)
    {
        var hash = ObjectGraph.Hash((text, message, read));
        if (!_inputsByHash.TryGetValue(hash, out var input))
            _inputs.Add(_inputsByHash[hash] = input = new(_inputs.Count, text, message, read));
        return input;
    }

    public MemberNode NodeOf(ClusterMember member)
    {
        var hash = ObjectGraph.Hash((member.Id, member.State));
        return _nodes.TryGetValue(hash, out var node) ? node : _nodes[hash] = new(member, hash);
    }

    /// <summary>Returns the result of an input, or null if it has no effect.</summary>
    public MemberEdge? Follow(MemberNode from, MemberInput input, int detail = 0) =>
        from.Edges.TryGetValue((input.Id, detail), out var edge) ? edge : from.Edges[(input.Id, detail)] = Run(from, input, detail);

    public void Send(ConsensusModule sender, Message message)
    {
        _sent.Add(InputOf("now", message).Id);
        if (message is { Kind: MessageKind.VoteResponse, Reject: false })
            Record(new Deed.Voted(message));
    }

    public void Send(FollowerRead request) => _sent.Add(InputOf($"answer {request.Confirmation.Sender}", read: request).Id);

    public void Apply(MemberId member, Term memberTerm, LogEntry entry) => Record(new Deed.Applied(member, memberTerm, entry));

    /// <summary>Runs a check without a past. <see cref="HistoryGraph"/> repeats the checks that depend on one.</summary>
    public void Check(Action<SafetyChecker> check)
    {
        try
        {
            check(new SafetyChecker(static _ => null));
        }
        catch (SafetyViolationException)
        {
            _isViolation = true;
        }
    }

    void IMemberHost.Report(SafetyRule rule, string observation, MemberId? member) => _isViolation = true;

    void IMemberHost.Note(string text)
    {
    }

    private MemberEdge? Run(MemberNode from, MemberInput input, int detail)
    {
        _sent.Clear();
        _deeds.Clear();
        _isViolation = false;
        var (before, member) = (from.Member, ObjectGraph.Copy(from.Member, this));
        input.PassTo(member, detail);
        foreach (var entry in member.Log.Entries.Where(entry => !ReferenceEquals(before.Log.Find(entry.Id.Index), entry)))
            Record(new Deed.Logged(member.Id, member.Log.IdAt(entry.Id.Index.Previous), entry));
        if (member.Core is { Role: Role.Leader } core && (before.Core?.Role != Role.Leader || before.Log.Last != member.Log.Last))
            Record(new Deed.Led(member.Id, core.Term, member.Log));

        var to = NodeOf(member);
        return to == from && _sent.Count + _deeds.Count == 0 && !_isViolation ? null : new(to, [.. _sent], [.. _deeds], _isViolation);
    }

    private void Record(Deed deed)
    {
        var hash = ObjectGraph.Hash((deed.GetType().Name, deed));
        _deeds.Add(_knownDeeds.TryAdd(hash, deed) ? deed : _knownDeeds[hash]);
    }
}
