// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using System.Text.RegularExpressions;
using Raft.Consensus;
using Raft.Simulation.Exercise;
using Raft.World.Checks;
using Raft.World.Rules;

namespace Raft.Simulation.Tests;

[Trait("Cases", "scaled")]
public sealed class ExerciseTests : IDisposable
{
    private readonly DirectoryInfo _pages = Directory.CreateTempSubdirectory("raft-exercise-");

    public static TheoryData<string> Stages => [.. ExerciseStage.All.Select(stage => stage.Name)];

    /// <summary>The mutations of the decisions in the exercise.</summary>
    public static TheoryData<string> Mutations =>
    [
        .. RandomCases.Sample(BrokenRules.All.Except(RarelyHarmfulRules.All).Where(rule => FindStage(rule.Decision) is not null))
            .Select(rule => rule.Id),
    ];

    public static TheoryData<string, string> Mistakes =>
    [
        .. from type in new[] { typeof(SampleAnswers.Refusing), typeof(SampleAnswers.Partial), typeof(SampleAnswers.Plausible) }
           from decision in RandomCases.Sample(DecisionsOf(type))
           select (type.Name, decision),
    ];

    public void Dispose() => _pages.Delete(recursive: true);

    [Fact]
    public void The_learners_file_has_the_questions_and_the_decisions_of_the_stages()
    {
        var text = File.ReadAllText(Path.Combine(Repository.Root, "datastore/Simulation/Simulator/Exercise/MyRules.cs"));

        Assert.Equal(ExerciseStage.All.SelectMany(stage => stage.Hints.Keys).Order(), DecisionsOf(typeof(MyRules)).Order());
        Assert.All(ExerciseStage.All, stage =>
        {
            Assert.Contains($"{stage.Name}: {stage.Question} ({stage.Reading})", text, StringComparison.Ordinal);
            Assert.Contains(BrokenRules.All, rule => stage.Hints.ContainsKey(rule.Decision));
        });
    }

    [Theory]
    [MemberData(nameof(Stages))]
    public void The_empty_exercise_fails(string stage)
    {
        var decisions = ExerciseStage.All.Single(one => one.Name == stage).Hints.Keys;

        Assert.Contains($"NOT ANSWERED in MyRules.cs: {string.Join(", ", decisions)}\n", Run(new MyRules(), stage, expectedCode: 1));
    }

    [Theory]
    [Trait("Duration", "slow")]
    [MemberData(nameof(Stages))]
    public void The_production_rules_and_different_correct_answers_pass(string stage)
    {
        Assert.SkipWhen(RandomCases.IsQuickRun, "a stage that passes needs all its runs");

        if (RandomCases.IsFullRun)
            Assert.Contains("PASSED", Run(ConsensusRules.Standard, stage, expectedCode: 0));
        Assert.Contains("PASSED", Run(new SampleAnswers.Different(), stage, expectedCode: 0));
    }

    [Theory]
    [MemberData(nameof(Mutations))]
    public void Each_mutation_fails_and_names_the_violated_property(string id)
    {
        Assert.SkipWhen(RandomCases.IsQuickRun, "some mutations need many runs");
        var rule = BrokenRules.Find(id);

        var violation = new Grader(FindStage(rule.Decision)!, rule.Rules).FindViolation()?.Violation;

        Assert.NotNull(violation);
        Assert.NotEqual(SafetyRule.InternalInvariant, violation.Rule);
    }

    [Theory]
    [MemberData(nameof(Mistakes))]
    public void A_rule_that_always_refuses_or_is_almost_right_fails(string kind, string decision)
    {
        Assert.SkipWhen(RandomCases.IsQuickRun, "some mistakes need many runs");
        var answers = (ConsensusRules)Activator.CreateInstance(typeof(SampleAnswers).GetNestedType(kind)!)!;

        Assert.NotNull(new Grader(FindStage(decision)!, new MixedRules(answers, [decision])).FindViolation());
    }

    [Fact]
    public void A_failure_has_a_seed_and_a_timeline_and_a_second_request_has_a_hint_for_the_wrong_answer()
    {
        var wrong = BrokenRules.Find("outdated-candidate").Rules;

        var (first, second) = (Run(wrong, "elections", expectedCode: 1), Run(wrong, " Elections", expectedCode: 1, givesHint: true));

        // An outdated leader lacks committed entries. If it lacks a membership change, it can also be the second leader of its term.
        var report = Regex.Match(
            first, @"FAILED: (Leader Completeness|Election Safety)\n  must hold: .+\n  happened:  member.*\n  seed: +\d+, ");
        Assert.True(report.Success, first);
        Assert.DoesNotContain("Hint for", first, StringComparison.Ordinal);
        Assert.StartsWith(
            "Hint for IsUpToDate: ", Assert.Single(second.Split('\n'), line => line.StartsWith("Hint", StringComparison.Ordinal)));
        var page = File.ReadAllText(Path.Combine(_pages.FullName, "elections.html"));
        Assert.Contains("\"opensAtViolation\":true", page, StringComparison.Ordinal);
        Assert.Contains($"{report.Groups[1]}: member", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Unsynced_vote_requests_fail_with_an_order_of_events()
    {
        Assert.SkipWhen(RandomCases.IsQuickRun, "all random runs pass first");

        var text = Run(BrokenRules.Find("early-vote-request").Rules, "persistence", expectedCode: 1, givesHint: true);

        Assert.Matches(@"(?s)FAILED: Leader Completeness.*now VoteRequest.*power 3.*Hint for DependsOnWrite", text);
    }

    [Fact]
    public void An_unknown_stage_lists_the_known_ones() =>
        Assert.Matches("(?s)Unknown stage 'voting'.*elections.*snapshots", Run(new MyRules(), "voting", expectedCode: 2));

    private static ExerciseStage? FindStage(string decision) =>
        ExerciseStage.All.SingleOrDefault(stage => stage.Hints.ContainsKey(decision));

    private static IEnumerable<string> DecisionsOf(Type answers) => answers
        .GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
        .Select(method => method.Name.Replace("get_", "", StringComparison.Ordinal));

    private string Run(ConsensusRules answers, string stage, int expectedCode, bool givesHint = false)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var code = new ExerciseCommand(answers, _pages.FullName, output) { TimeLimit = Timeout.InfiniteTimeSpan }.Run(stage, givesHint);
        Assert.True(code == expectedCode, output.ToString());
        return output.ToString();
    }
}
