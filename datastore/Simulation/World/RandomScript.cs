// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.World.Rules;

namespace Raft.World;

/// <summary>
/// Generates a random script while running it. Independent actions rarely hit the narrow windows in which a broken rule has an effect, so
/// most scripts consist of fault patterns that wait for such a window. Each script uses only the patterns of one topic (swarm testing).
/// </summary>
internal sealed class RandomScript
{
    private const int WaitMsMax = 5000;

    private readonly List<ScriptAction> _actions = [];
    private readonly SeededRandom _random;
    private readonly Action[] _patterns;
    private readonly int _founders;
    private int _remaining;
    private int _writes;

    public RandomScript(BrokenRule rule, ulong seed)
    {
        _random = new SeededRandom(seed);
        _founders = _random.Pick([3, 3, 4, 5]);
        Cluster = new Cluster(_founders, seed: 1, rule);
        var isIntact = rule == BrokenRules.None;
        var topic = isIntact ? _random.Pick(Enum.GetValues<RuleTopic>()) : rule.Topic;
        var isUnguided = _random.Below(isIntact ? 2 : 8) == 0;
        _patterns = isUnguided ? [AnyAction] : PatternsOf(topic);
        _remaining = isUnguided ? _random.Between(3, 16) : _random.Between(2, 3);
    }

    public Cluster Cluster { get; }

    /// <summary>A scenario that replays the run so far.</summary>
    public Scenario Scenario => new(_founders, Seed: 1, Cluster.Rule.Id, [.. _actions], Cluster.Now);

    /// <summary>Runs the next fault pattern. Returns false if the script is complete.</summary>
    public bool TryExtend()
    {
        if (_remaining-- <= 0)
            return false;
        _random.Pick(_patterns)();
        return true;
    }

    private Action[] PatternsOf(RuleTopic topic) => topic switch
    {
        RuleTopic.Elections => [CompeteForVotes, IsolateLeader, LeaveFollowerBehind],
        RuleTopic.Replication => [IsolateLeader, LeaveFollowerBehind, RepeatOldRequest],
        RuleTopic.Persistence => [CompeteForVotes, LoseUnsyncedWrites],
        RuleTopic.Reads => [IsolateLeader, DelayReadConfirmation],
        _ => [ChangeMembers, AddLearnerAndIsolateLeader],
    };

    /// <summary>Makes two members campaign almost simultaneously, then restarts the first member that votes.</summary>
    private void CompeteForVotes()
    {
        if (Cluster.Leader is not null)
            Restart(Cluster.Members);
        var one = _random.Pick(Cluster.Members);
        var other = _random.Pick(Except(one));
        Do($"cut {one.Id} / {other.Id},timeout {one.Id}");
        Wait(0, 80);
        Do($"timeout {other.Id}");
        if (WaitForMessage(MessageKind.VoteResponse) is { } vote)
            Do($"power {vote.From},start {vote.From}");
        Wait(300, 600);
        Do("heal");
    }

    /// <summary>Isolates the leader, alone or with one peer, just after a commit. Clients keep using both sides.</summary>
    private void IsolateLeader()
    {
        var leader = WaitForLeader();
        Write(leader);
        IsolateAfterCommit(leader);
        Wait(100, 800);
    }

    /// <summary>Delays a heartbeat response from a ReadIndex round until another leader has been elected.</summary>
    private void DelayReadConfirmation()
    {
        var leader = WaitForLeader();
        Do("get");
        if (WaitForMessage(MessageKind.HeartbeatResponse) is not { } response)
            return;
        var name = $"{response.Kind} {response.From} {response.To}";
        Do($"hold {name}");
        Wait(150, 250);
        IsolateAfterCommit(leader);
        Do($"now {name}");
    }

    private void AddLearnerAndIsolateLeader()
    {
        WaitForLeader();
        Do($"add {Math.Min(Cluster.Members.Count + 1, Scenario.MembersMax)}");
        Wait(600, 1200);
        IsolateLeader();
    }

    private void IsolateAfterCommit(ClusterMember leader)
    {
        WaitUntil(() => leader.Core?.Commit == leader.Log.Last.Index);
        ClusterMember[] side = Cluster.Members.Count > 3 && FlipCoin() ? [leader, Except(leader)[^1]] : [leader];
        Do($"cut {string.Join(' ', side.Select(static one => one.Id))} / {string.Join(' ', Except(side).Select(static one => one.Id))}");
        Write(leader);
        if (FlipCoin())
            Restart(Except(side)); // The first election timeout after a start is shorter.
        WaitUntil(() => Cluster.Leader is { } next && next != leader);
        Do("get");
        Write(Cluster.Leader ?? leader);
        Wait(400, 800);
        Do($"get {leader.Id},heal");
    }

    /// <summary>Makes a follower miss a write. When the follower rejoins, it either needs a snapshot or campaigns.</summary>
    private void LeaveFollowerBehind()
    {
        var leader = WaitForLeader();
        var follower = _random.Pick(Except(leader));
        Do($"crash {follower.Id}");
        Write(leader);
        Wait(300, 600);
        if (FlipCoin())
        {
            Do($"compact {leader.Id},start {follower.Id}");
            RepeatLater(MessageKind.SnapshotRequest, leader);
            return;
        }

        Restart(Except(follower));
        Do($"start {follower.Id},timeout {follower.Id}");
        Wait(500, 800);
    }

    private void RepeatOldRequest()
    {
        var leader = WaitForLeader();
        Write(leader);
        RepeatLater(MessageKind.AppendRequest, leader);
    }

    /// <summary>Duplicates the next message of the given kind and delivers the copy after another write.</summary>
    private void RepeatLater(MessageKind kind, ClusterMember leader)
    {
        if (WaitForMessage(kind) is not { } sent)
            return;
        var name = $"{kind} {sent.From} {sent.To}";
        Do($"twice {name},hold {name}");
        Write(leader);
        Wait(100, kind == MessageKind.SnapshotRequest ? 900 : 300);
        Do($"now {name}");
        Wait(100, 600);
    }

    /// <summary>Stalls some disks during two writes, then cuts the power to all members.</summary>
    private void LoseUnsyncedWrites()
    {
        var leader = WaitForLeader();
        Write(leader);
        Wait(5, Cluster.SyncMs - 1);
        Write(leader);
        Wait(5, Cluster.SyncMs - 1);
        foreach (var member in Cluster.Members.Where(_ => _random.Below(3) > 0))
            Do($"stall {member.Id} 500");
        Wait(300, 490);
        Restart(Cluster.Members);
        WaitForLeader();
    }

    /// <summary>Requests several membership changes at once, and then isolates the leader.</summary>
    private void ChangeMembers()
    {
        var leader = WaitForLeader();
        for (var changes = _random.Between(2, 4); changes > 0; changes--)
        {
            var canGrow = Cluster.Members.Count < Scenario.MembersMax;
            Do(canGrow && _random.Below(4) == 0
                ? $"{_random.Pick(["add", "voter"])} {Cluster.Members.Count + 1}"
                : $"remove {_random.Pick(Cluster.Members).Id}");
        }

        IsolateAfterCommit(leader);
    }

    private void AnyAction()
    {
        // Some actions must happen while a message is in flight, others only after an election.
        if (FlipCoin())
            Wait(10, 150);
        else
            Wait(300, 2500);
        Do(Draw(Cluster, _random));
    }

    private void Write(ClusterMember member) => Do($"put {(char)('a' + (_writes++ % 26))} {member.Id}");

    private void Restart(IEnumerable<ClusterMember> members)
    {
        foreach (var member in members)
            Do($"power {member.Id},start {member.Id}");
    }

    /// <summary>Runs a comma-separated list of actions.</summary>
    private void Do(string actions)
    {
        foreach (var words in actions.Split(',').Select(static action => action.Split(' ')))
        {
            Cluster.RunTo(Cluster.Now); // Run all due events before the action, to match the order in a replay.
            _actions.Add(new ScriptAction(Cluster.Now, words[0], words[1..]));
            Cluster.Act(_actions[^1]);
        }
    }

    private void Wait(int minMs, int maxMs) => Cluster.RunTo(Cluster.Now + _random.Between(minMs, maxMs));

    private void WaitUntil(Func<bool> condition)
    {
        for (var deadline = Cluster.Now + WaitMsMax; Cluster.Now < deadline && !condition();)
            Cluster.RunTo(Cluster.Now + Cluster.SyncMs);
    }

    /// <summary>Waits until a leader has committed its whole log. Returns any member if there is still no leader after the wait.</summary>
    private ClusterMember WaitForLeader()
    {
        WaitUntil(() => Cluster.Leader is { } leader && leader.Core!.Commit == leader.Log.Last.Index);
        return Cluster.Leader ?? _random.Pick(Cluster.Members);
    }

    private Message? WaitForMessage(MessageKind kind)
    {
        Flight? Find() => Cluster.Network.InFlight.LastOrDefault(flight => flight.Message.Kind == kind);
        WaitUntil(() => Find() is not null);
        return Find()?.Message;
    }

    private List<ClusterMember> Except(params ClusterMember[] members) => [.. Cluster.Members.Except(members)];

    private bool FlipCoin() => _random.Below(2) == 0;

    /// <summary>Returns a random action, or a comma-separated list of simultaneous actions.</summary>
    private static string Draw(Cluster cluster, SeededRandom random)
    {
        var members = cluster.Members.ToList();
        var (member, other) = (random.Pick(members), random.Pick(members).Id);
        if (member.Core is null && random.Below(2) == 0)
            return $"start {member.Id}";
        return random.Below(24) switch
        {
            0 or 1 => $"crash {member.Id}",
            2 => $"power {member.Id}",
            3 or 4 => $"timeout {member.Id}",
            5 => $"cut {member.Id} / {other}",
            6 or 7 => Partition(members, random),
            8 => "heal",
            9 => $"get {member.Id}",
            10 => $"stall {member.Id} 1500",
            11 => $"compact {member.Id}",
            12 => random.Below(2) == 0 ? $"remove {member.Id}" : $"voter {members.Count + 1 - random.Below(2)}",
            13 => random.Below(2) == 0 ? $"add {members.Count + 1 - random.Below(2)}" : $"promote {members[^1].Id}",
            14 => $"lead {member.Id}",
            15 or 16 when cluster.Network.InFlight.Count > 0 => Disturb(cluster.Network, random),
            17 or 18 => $"power {member.Id},start {member.Id}",
            19 => string.Join(',', members.Select(static one => $"power {one.Id}")
                .Concat(members.Skip(random.Below(2)).Select(static one => $"start {one.Id}"))),
            20 => string.Join(',', members.Where(one => one.Id != member.Id).Select(static one => $"stall {one.Id} 3000")),
            21 when other != member.Id => $"timeout {member.Id},timeout {other}",
            _ => $"put {(char)('a' + random.Below(26))}",
        };
    }

    private static string Partition(List<ClusterMember> members, SeededRandom random)
    {
        var sides = members.ToLookup(_ => random.Below(2), static member => member.Id);
        return sides.Count == 2 ? $"cut {string.Join(' ', sides[0])} / {string.Join(' ', sides[1])}" : "heal";
    }

    private static string Disturb(Network network, SeededRandom random)
    {
        var message = random.Pick(network.InFlight).Message;
        var newer = network.InFlight.Reverse()
            .Where(flight => (flight.Message.Kind, flight.Message.From, flight.Message.To) == (message.Kind, message.From, message.To))
            .TakeWhile(flight => flight.Message != message).Count();
        return $"{random.Pick(["drop", "hold", "now", "twice"])} {message.Kind} {message.From} {message.To} {newer}";
    }
}
