// SPDX-License-Identifier: Apache-2.0

using Raft.World.Rules;

namespace Raft.World.Tests;

/// <summary>
/// Runs random actions at random times. If a test fails, its message contains a link that replays the run in the lab (<c>make lab</c>).
/// </summary>
[Trait("Cases", "scaled")]
public sealed class RandomScriptTests
{
    private const int AttemptsMax = 40;

    [Fact]
    public void Random_scripts_do_not_cause_violations_when_all_rules_are_intact()
    {
        for (var seed = 1UL; seed <= (ulong)RandomCases.Scale(2_000); seed++)
        {
            var (scenario, violation) = CounterexampleSearch.Generate(BrokenRules.None, seed, static _ => true);
            Assert.True(violation is null, $"{violation?.Rule.Name}: {violation?.Observation}\nartifacts/lab/raft-lab.html#{scenario}");
        }
    }

    public static TheoryData<string> Rules =>
        [.. BrokenRules.All.Where(static rule => rule.Example.Length > 0).Select(static rule => rule.Id)];

    [Theory]
    [MemberData(nameof(Rules))]
    public void Each_example_causes_a_violation_only_when_its_rule_is_broken(string id)
    {
        var scenario = Scenario.Parse(BrokenRules.Find(id).Example);

        Assert.NotEmpty(Cluster.Run(scenario with { Rule = id }).Violations);
        Assert.Empty(Cluster.Run(scenario).Violations);
    }

    [Fact]
    public void Each_rule_has_an_example_or_an_experiment() => Assert.All(
        BrokenRules.All, static rule => Assert.True(rule.Example.Length > 0 || Experiment.All.Any(one => one.Scenario.Rule == rule.Id)));

    /// <summary>Uses the same seeds as the lab. The search is limited by attempt count, so machine speed has no effect.</summary>
    [Fact]
    public void The_search_finds_counterexamples_for_most_rules_within_the_attempt_limit()
    {
        var found = CommonRules.Where(static rule => Search(rule) is not null).Select(static rule => rule.Id).ToList();

        Assert.True(found.Count >= 14, $"found counterexamples only for {string.Join(", ", found)}");
    }

    [Fact]
    public void Counterexamples_are_minimal_and_fail_only_when_the_rule_is_broken()
    {
        static bool Fails(Scenario scenario) => Cluster.Run(scenario).Violations.Any(static one => one.IsDamage || one.IsStop);

        Assert.All(CommonRules.Select(Search).OfType<Scenario>(), static found =>
        {
            Assert.True(Fails(Scenario.Parse(found.ToString())));
            Assert.Empty(Cluster.Run(found with { Rule = "" }).Violations);
            for (var i = 0; i < found.Script.Count; i++)
                Assert.False(Fails(found with { Script = [.. found.Script.Take(i), .. found.Script.Skip(i + 1)] }));
        });
    }

    private static IEnumerable<BrokenRule> CommonRules => BrokenRules.All.Except(RarelyHarmfulRules.All);

    private static Scenario? Search(BrokenRule rule) => Enumerable.Range(1, AttemptsMax)
        .Select(seed => CounterexampleSearch.Try(rule, (ulong)seed)).FirstOrDefault(static found => found is not null);
}
