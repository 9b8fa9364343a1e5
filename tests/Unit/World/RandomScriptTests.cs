// SPDX-License-Identifier: Apache-2.0

using Raft.World.Rules;

namespace Raft.World.Tests;

/// <summary>
/// Runs random actions at random times. If a test fails, its message contains a link that replays the run in the lab (<c>make lab</c>).
/// </summary>
public sealed class RandomScriptTests
{
    [Fact]
    public void Random_scripts_cause_no_violation_if_all_rules_hold()
    {
        for (var seed = 1UL; seed <= (ulong)RandomCases.Scale(2_000); seed++)
        {
            var (scenario, violation) = CounterexampleSearch.Generate(BrokenRules.None, seed, static _ => true);
            Assert.True(violation is null, $"{violation?.Rule.Name}: {violation?.Observation}\nartifacts/lab/raft-lab.html#{scenario}");
        }
    }

    public static TheoryData<string> Rules => [.. BrokenRules.All.Where(static rule => rule.Example.Length > 0).Select(static rule => rule.Id)];

    [Theory]
    [MemberData(nameof(Rules))]
    public void The_example_of_a_rule_shows_its_effect(string id)
    {
        var scenario = Scenario.Parse(BrokenRules.Find(id).Example);

        Assert.NotEmpty(Cluster.Run(scenario with { Rule = id }).Violations);
        Assert.Empty(Cluster.Run(scenario).Violations);
    }

    /// <summary>The one exception requires a combination of delayed responses that only the simulator produces.</summary>
    [Fact]
    public void Each_rule_except_one_has_an_example_or_an_experiment()
    {
        var without = BrokenRules.All.Where(static rule => rule.Example.Length == 0 && !Experiment.All.Any(one => one.Scenario.Rule == rule.Id));

        Assert.Equal(["reused-read-round"], without.Select(static rule => rule.Id));
    }

    /// <summary>The seeds are fixed, so the result does not depend on the speed of the machine.</summary>
    [Fact]
    public void The_search_finds_counterexamples_for_many_rules()
    {
        var found = BrokenRules.All.Where(static rule => Enumerable.Range(1, 1_000).Any(seed => CounterexampleSearch.Try(rule, (ulong)seed) is not null));

        Assert.InRange(found.Count(), 9, BrokenRules.All.Count);
    }
}
