// SPDX-License-Identifier: Apache-2.0

using Raft.World;
using Raft.World.Checks;
using Raft.World.Rules;

namespace Raft.Simulation.Exhaustive;

/// <summary>A scenario of the lab that ends in a violation.</summary>
internal sealed record Counterexample(Scenario Scenario, Violation Violation)
{
    /// <summary>The actions, one per indented line.</summary>
    public string Listing => string.Join('\n', Scenario.Script.Select(action => $"    {action.Verb} {string.Join(' ', action.Arguments)}"));

    /// <summary>Also removes the actions of the staging that the violation does not need.</summary>
    public Counterexample Shorten()
    {
        var shorter = CounterexampleSearch.Shrink(Scenario, IsSame);
        return new(shorter, Cluster.Run(shorter).Violations.First(IsSame));
    }

    private bool IsSame(Violation other) => other.Rule == Violation.Rule;
}

/// <summary>Runs an order of events in the lab's cluster, and writes it down as a script.</summary>
internal sealed class LabReplay
{
    /// <summary>The time between two actions, so that a viewer can follow them.</summary>
    private const int PauseMs = 100;

    private readonly Scenario _staging;
    private readonly List<ScriptAction> _script;

    public LabReplay(Situation situation, BrokenRule rule, IEnumerable<ExploredEvent> events)
    {
        _staging = situation.Staging with { Rule = rule.Id };
        _script = [.. _staging.Script];
        Cluster = Cluster.Run(_staging, rule);
        foreach (var next in events)
            Run(next);
    }

    public Cluster Cluster { get; }

    /// <summary>The first violation. A needless election endangers no data, and would hide the damage that follows it.</summary>
    public Counterexample? Counterexample => Cluster.Violations.Where(static violation => violation.Rule != SafetyRule.PreVote)
        .Select(violation => new Counterexample(ScenarioUntil(violation.At), violation)).FirstOrDefault();

    public Counterexample ExpectCounterexample() => Counterexample
        ?? throw new InvalidOperationException($"the search has found a violation that the lab does not: {ScenarioUntil(Cluster.Now)}");

    /// <summary>Ends all faults. Returns null if the cluster then commits a write without its removed members.</summary>
    public Counterexample? Recover(bool losesPower)
    {
        foreach (var member in losesPower ? Cluster.Members : [])
            Act($"power {member.Id}");
        Act("recover");
        while (Cluster.IsRecovering && Cluster.Step(ScriptAction.TimeMax))
        {
        }

        return Counterexample;
    }

    private Scenario ScenarioUntil(long time) => _staging with { Script = [.. _script], Until = time };

    private void Run(ExploredEvent next)
    {
        var member = Cluster.Members[next.Position].Id;
        if (next.Input.Message is not { } message)
        {
            Act($"{next.Input.Text} {member}");
            if (next.Input.Verb is "power" or "tear")
                Act($"start {member}");
            return;
        }

        if (next.Detail == 1)
            Act($"suspect {member}");
        var hash = ObjectGraph.Hash(message);
        var newer = Cluster.Network.InFlight.Select(static flight => flight.Message)
            .Where(other => (other.Kind, other.From, other.To) == (message.Kind, message.From, message.To))
            .Reverse().Index().First(other => ObjectGraph.Hash(other.Item) == hash).Index;
        var latest = $"{message.Kind} {message.From} {message.To}";
        Act($"{(next.IsDuplicate ? "twice" : "now")} {latest}{(newer > 0 ? $" {newer}" : "")}");
        if (next.IsDuplicate)
            Act($"now {latest}");
    }

    private void Act(string text)
    {
        var words = text.Split(' ');
        _script.Add(new(Cluster.Now + PauseMs, words[0], words[1..]));
        Cluster.RunTo(_script[^1].At);
        Cluster.Act(_script[^1]);
        Cluster.RunTo(Cluster.Now);
    }
}
