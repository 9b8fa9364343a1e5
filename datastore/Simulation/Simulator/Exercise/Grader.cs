// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using Raft.Consensus;
using Raft.Simulation.Exhaustive;
using Raft.World.Checks;
using Raft.World.Rules;

namespace Raft.Simulation.Exercise;

/// <summary>Judges the answers of one stage by the behaviour of the simulated cluster.</summary>
internal sealed class Grader(ExerciseStage stage, ConsensusRules answers)
{
    /// <summary>The runs, which take a few seconds in all. The tests show that they find the known mistakes.</summary>
    public IReadOnlyList<GradedRun> Runs { get; } =
    [
        .. Seeds(GradedRunKind.NoFaults, 2),
        .. Seeds(GradedRunKind.PassingFaults, 40),
        .. Seeds(GradedRunKind.ChangingLeaders, stage.Name is "elections" or "replication" ? 60 : 0),
        .. Seeds(GradedRunKind.LastingFaults, stage.Name is "elections" ? 4 : 0),
    ];

    /// <summary>Returns the decisions that still throw the exception of the empty exercise.</summary>
    public List<string> FindUnanswered() => [.. stage.Hints.Keys.Where(IsUnanswered)];

    /// <summary>Returns the first run that violates a property, or null if all pass.</summary>
    public (GradedRun Run, SafetyViolationException Violation)? FindViolation()
    {
        var violations = new SafetyViolationException?[Runs.Count];
        var next = -1;
        Parallel.For(0, Environment.ProcessorCount, _ =>
        {
            // A member that merely stops names no property, so look further for a run that does.
            while (!violations.Any(IsNamed) && Interlocked.Increment(ref next) is var index && index < violations.Length)
                violations[index] = Runs[index].Execute(answers, stage.Hints.Keys);
        });

        var first = Array.FindIndex(violations, violations.Any(IsNamed) ? IsNamed : static violation => violation is not null);
        return first < 0 ? null : (Runs[first], violations[first]!);
    }

    /// <summary>Tries every order of events in the situations in which a mistake of this stage is known to escape random runs.</summary>
    public (string Decision, Counterexample Found)? FindRareOrder()
    {
        foreach (var mistake in RarelyHarmfulRules.All.Where(rule => stage.Hints.ContainsKey(rule.Decision)))
        {
            var situation = Situation.Find(mistake.Situation!);
            var rules = BrokenRules.None with { Rules = new MixedRules(answers, [mistake.Decision]) };
            if (new Explorer(situation, rules).RunTo(situation.SmallDepth).Counterexample is { } found)
                return (mistake.Decision, found);
        }

        return null;
    }

    /// <summary>Returns the decisions that make a run fail on their own. If there is none, all are suspect.</summary>
    public List<string> FindSuspects(GradedRun run) =>
        stage.Hints.Keys.Where(decision => run.Execute(answers, [decision]) is not null).ToList() is [_,
            ..] found ? found : [.. stage.Hints.Keys];

    private static IEnumerable<GradedRun> Seeds(GradedRunKind kind, int count) =>
        Enumerable.Range(1, count).Select(seed => new GradedRun(kind, (ulong)seed));

    private static bool IsNamed(SafetyViolationException? violation) =>
        violation is not null && violation.Rule != SafetyRule.InternalInvariant;

    private bool IsUnanswered(string decision)
    {
        var method = typeof(ConsensusRules).GetMethod(decision) ?? typeof(ConsensusRules).GetProperty(decision)!.GetMethod!;
        try
        {
            method.Invoke(answers, new object?[method.GetParameters().Length]);
            return false;
        }
        catch (TargetInvocationException error)
        {
            return error.InnerException is NotImplementedException;
        }
    }
}
