// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Raft.Consensus;
using Raft.World.Checks;
using Raft.World.Rules;

namespace Raft.World;

/// <summary>
/// A deterministic cluster that runs a scenario in simulated time. Invariant violations are recorded without stopping the run.
/// </summary>
internal sealed class Cluster : IMemberHost
{
    public const int TickMs = 100;
    public const int HeartbeatTicks = 5;
    public const int ElectionTicks = 20;
    public const int SyncMs = 20;

    private const int ViolationsMax = 50;
    private const int MembersMax = 9;

    /// <summary>The entry that represents the initial configuration.</summary>
    public static readonly EntryId Origin = new(new Term(1), new LogIndex(1));

    private readonly SortedList<MemberId, ClusterMember> _members = [];
    private readonly List<Violation> _violations = [];
    private readonly List<string> _notes = [];
    private readonly HashSet<MemberId> _admitted = [];
    private readonly Dictionary<MemberId, FollowerRead> _followerReads = [];
    private readonly SeededRandom _random;
    private RecoveryCheck? _recovery;
    private ulong _reads;
    private ulong _nextAnswer = FollowerRead.FirstNumber;

    public Cluster(int members, ulong seed, BrokenRule rule)
    {
        Rule = rule;
        _random = new SeededRandom(seed);
        Network = new Network(_random.Fork());
        History = new(new([.. Enumerable.Range(1, members).Select(static id => new MemberId((ulong)id))], []));
        foreach (var id in Configuration.Members)
            Add(id, Configuration);
    }

    public long Now { get; private set; }

    public BrokenRule Rule { get; }

    public Network Network { get; }

    public ClusterHistory History { get; }

    /// <summary>The latest committed configuration.</summary>
    public Configuration Configuration => History.Configuration;

    /// <summary>Whether the check that the action <c>recover</c> has started is still running.</summary>
    public bool IsRecovering => _recovery is not null;

    public IReadOnlyList<ClusterMember> Members { get; private set; } = [];

    public IReadOnlyList<Violation> Violations => _violations;

    /// <summary>User-facing notes about action results that are not visible in the member state.</summary>
    public IReadOnlyList<string> Notes => _notes;

    /// <summary>The leader of the latest term. A leader of an earlier term may not have stepped down yet.</summary>
    public ClusterMember? Leader =>
        _members.Values.Where(static member => member.Core?.Role == Role.Leader).MaxBy(static member => member.Core!.Term.Value);

    /// <summary>Runs a scenario to completion.</summary>
    /// <param name="rule">Rules that have no ID, to be used instead of the scenario's.</param>
    public static Cluster Run(Scenario scenario, BrokenRule? rule = null)
    {
        var cluster = new Cluster(scenario.Members, scenario.Seed, rule ?? BrokenRules.Find(scenario.Rule));
        foreach (var action in scenario.Script.TakeWhile(action => action.At <= scenario.Until))
        {
            cluster.RunTo(action.At);
            cluster.Act(action);
        }

        cluster.RunTo(scenario.Until);
        return cluster;
    }

    public void RunTo(long time)
    {
        while (Step(time))
        {
        }
    }

    /// <summary>
    /// Executes the next event, unless it is due after the given time. Simultaneous events have a fixed order: messages, then members by
    /// ID.
    /// </summary>
    /// <returns>False if no event is due by then, in which case the clock advances to <paramref name="until"/>.</returns>
    public bool Step(long until)
    {
        // This method dominates the cost of a search in the browser, so it avoids enumerators and delegates.
        var (at, flight, due) = (long.MaxValue, (Flight?)null, (ClusterMember?)null);
        for (var i = 0; i < Network.InFlight.Count; i++)
        {
            if (Network.InFlight[i].ArrivesAt < at)
                (at, flight) = (Network.InFlight[i].ArrivesAt, Network.InFlight[i]);
        }

        for (var i = 0; i < Members.Count && !Network.IsFrozen; i++)
        {
            var member = Members[i];
            var next = Math.Min(member.NextSync, member.NextTick);
            if (next < at)
                (at, due) = (next, member);
        }

        if (at == long.MaxValue || at > until)
        {
            Now = Math.Max(Now, until);
            return false;
        }

        Now = Math.Max(Now, at);
        if (due is null)
            Deliver(flight!);
        else if (due.NextSync == at)
            due.Sync();
        else
            due.Tick();
        ObserveRecovery();
        return true;
    }

    /// <summary>Executes a script action at the current time.</summary>
    /// <exception cref="FormatException">The verb is unknown, or an argument is invalid.</exception>
    public void Act(ScriptAction action)
    {
        switch (action.Verb)
        {
            case "timeout": Find(action)?.Do(static core => core.Campaign()); break;
            case "crash": Find(action)?.Stop(losesPower: false); break;
            case "power": Find(action)?.Stop(losesPower: true); break;
            case "tear": Find(action)?.Tear(); break;
            case "start" when Find(action) is { Core: null } member: member.Start(); break;
            case "start": break;
            case "stall": Find(action)?.StallDisk(Now + (long)action.NumberOr(1, 1000)); break;
            case "compact": Find(action)?.Compact(); break;
            case "stage": Find(action)?.Stage(ParseTerms(action), action.NumberOr(2, 0)); break;
            case "freeze": Network.Freeze(); break;
            case "sync": Find(action)?.Sync(); break;
            case "beat": Find(action)?.Beat(); break;
            case "suspect": Find(action)?.SuspectLeader(); break;
            case "lag": Find(action)?.IsLagging = true; break;
            case "apply": Find(action)?.CompleteApplying(); break;
            case "recover": Recover(); break;
            case "put": Put(action); break;
            case "get": Get(action); break;
            case "ask": Find(action)?.Ask(History.Checker.LastApplied); break;
            case "answer": Answer(action); break;
            case "lead": FindAsked(action)?.Do(core => core.TransferLeadership(action.Member())); break;
            case "add": Join(action, ConfigurationChangeKind.AddLearner); break;
            case "voter": Join(action, ConfigurationChangeKind.AddVoter); break;
            case "promote": Change(ConfigurationChangeKind.PromoteLearner, action); break;
            case "remove": Change(ConfigurationChangeKind.RemoveMember, action); break;
            case "cut": Cut(action); break;
            case "heal": Heal(action); break;
            case "drop" when Network.Find(action) is { } flight: Network.Lose(flight); break;
            case "hold" when Network.Find(action) is { } flight: Network.Reschedule(flight, Flight.Held); break;
            case "now" when Network.Find(action) is { } flight: Network.Reschedule(flight, Now); break;
            case "twice" when Network.Find(action) is { } flight: Network.Duplicate(flight, Now); break;
            case "drop" or "hold" or "now" or "twice": break;
            default: throw new FormatException($"unknown verb '{action.Verb}' in '{action}'");
        }
    }

    public bool WasRemoved(MemberId member) => _admitted.Contains(member) && !Configuration.Contains(member);

    public void Send(ConsensusModule sender, Message message)
    {
        // Check only the relevant message kinds, because copying the status is expensive.
        if (message.Kind is MessageKind.PreVoteResponse or MessageKind.VoteRequest)
            Check(checker => checker.CheckPreVote(message, sender.Status, sender.State.Configuration.Quorum));
        Network.Send(message, Now);
    }

    public void Send(FollowerRead request) => _followerReads[request.Confirmation.Sender] = request;

    public void Apply(MemberId member, Term memberTerm, LogEntry entry)
    {
        if (entry.Kind == EntryKind.ConfigurationChange)
            _admitted.UnionWith(Configuration.Members);
        Check(_ => History.CheckCommitted(member, entry, voter => _members.GetValueOrDefault(voter)?.HoldsDurably(entry.Id) == true));
        Check(checker => checker.CheckApplied(member, memberTerm, entry));
    }

    public void Check(Action<SafetyChecker> check)
    {
        try
        {
            check(History.Checker);
        }
        catch (SafetyViolationException violation)
        {
            Report(violation.Rule, violation.Observation, violation.Member);
        }
    }

    public void Report(SafetyRule rule, string observation, MemberId? member)
    {
        if (_violations.Count < ViolationsMax && !_violations.Exists(known => known.Rule == rule && known.Observation == observation))
            _violations.Add(new Violation(Now, rule, observation, member));
    }

    public void Note(string text) => _notes.Add(text);

    private static ulong[] ParseTerms(ScriptAction action)
    {
        var terms = action.Arguments.Count > 1 ? action.Arguments[1].Split('-') : [];
        return terms.Length > 0 && Array.TrueForAll(terms, static term => ulong.TryParse(term, out _))
            ? [.. terms.Select(ulong.Parse)]
            : throw new FormatException($"invalid action '{action}': expected the terms of the entries, such as 1-1-2");
    }

    private void Deliver(Flight flight)
    {
        var message = flight.Message;
        var receiver = Network.Deliver(flight) ? _members.GetValueOrDefault(message.To) : null;
        receiver?.Receive(message);
        if (message.Kind == MessageKind.SnapshotRequest)
            _members[message.From].Do(core => core.SnapshotSent(message.To, delivered: receiver?.Core is not null));
    }

    /// <summary>Ends all faults. The messages in flight are lost.</summary>
    private void Recover()
    {
        Network.Reset();
        foreach (var member in Members.Where(member => !WasRemoved(member.Id)))
            member.Recover();
        _recovery = new(this);
        ObserveRecovery();
    }

    private void ObserveRecovery()
    {
        if (_recovery?.Observe() == true)
            _recovery = null;
    }

    private void Put(ScriptAction action)
    {
        if (action.Arguments.Count == 0)
            throw new FormatException($"invalid action '{action}': expected a word to write");
        var member = FindAsked(action);
        member?.Do(core =>
        {
            var result = core.Propose(Encoding.UTF8.GetBytes(action.Arguments[0]));
            if (result.Outcome != ProposalOutcome.Accepted)
                Note($"Member {member.Id} rejects the write of \"{action.Arguments[0]}\": it is not the leader.");
        });
    }

    private void Get(ScriptAction action)
    {
        var member = action.Arguments.Count > 0 ? Find(action) : LeaderOrNote();
        if (member?.Read(++_reads, History.Checker.LastApplied) == false)
            Note($"Member {member.Id} rejects the read: it is not the leader.");
    }

    /// <summary>Delivers a follower's latest request for a read index.</summary>
    private void Answer(ScriptAction action)
    {
        if (!_followerReads.Remove(action.Member(), out var request) || FindAsked(action) is not { } member)
            return;
        if (!member.Answer(_nextAnswer++, request, History.Checker.LastApplied))
            Note($"Member {member.Id} rejects the request of member {action.Member()}: it is not the leader.");
    }

    private void Join(ScriptAction action, ConfigurationChangeKind kind)
    {
        var id = action.Member();
        if (id == MemberId.None || id.Value > MembersMax)
            throw new FormatException($"invalid action '{action}': a member must be between 1 and {MembersMax}");
        if (!_members.ContainsKey(id))
            Add(id, Configuration.Empty);
        Change(kind, action);
    }

    private void Change(ConfigurationChangeKind kind, ScriptAction action) => FindAsked(action)?.Do(core =>
    {
        var id = action.Member();
        var result = core.ProposeChange(new ConfigurationChange(kind, id, ReadOnlyMemory<byte>.Empty));
        if (result.Outcome != ProposalOutcome.Accepted)
            Note($"The leader rejects the membership change for member {id}: {Describe(result.Outcome)}.");
    });

    private static string Describe(ProposalOutcome outcome) => outcome switch
    {
        ProposalOutcome.ChangeInProgress => "the previous change is still in progress",
        ProposalOutcome.TransferInProgress => "a leadership transfer is in progress",
        _ => "the change is invalid for the current configuration",
    };

    private void Cut(ScriptAction action)
    {
        var (from, to, isOneWay) = action.Sides();
        var links = from.SelectMany(_ => to, static (one, other) => (one, other));
        Network.CutLinks(isOneWay ? links : links.SelectMany(static link => new[] { link, (link.other, link.one) }));
    }

    /// <summary>Restores the whole network, or the link between two members.</summary>
    private void Heal(ScriptAction action)
    {
        if (action.Arguments.Count == 0)
        {
            Network.Heal(static _ => true);
            return;
        }

        var (one, other) = (action.Member(0), action.Member(1));
        Network.Heal(link => link == (one, other) || link == (other, one));
    }

    private ClusterMember? Find(ScriptAction action) => _members.GetValueOrDefault(action.Member());

    /// <summary>Returns the member in the second argument of a request, or else the leader.</summary>
    private ClusterMember? FindAsked(ScriptAction action) =>
        action.Arguments.Count > 1 ? _members.GetValueOrDefault(action.Member(1)) : LeaderOrNote();

    private ClusterMember? LeaderOrNote()
    {
        if (Leader is null)
            Note("The request fails: there is no leader.");
        return Leader;
    }

    private void Add(MemberId id, Configuration founders)
    {
        var member = _members[id] = new ClusterMember(this, id, _random.Fork(), founders);
        Members = [.. _members.Values];
        member.Start();
    }
}
