// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.World.Rules;

namespace Raft.World.Tests;

/// <summary>Verifies that each lab experiment behaves as described.</summary>
public sealed class ExperimentTests
{
    public static TheoryData<string> WithBrokenRule =>
        [.. Experiment.All.Where(static one => one.Violation is not null).Select(static one => one.Id)];

    public static TheoryData<string> All => [.. Experiment.All.Select(static one => one.Id)];

    [Theory]
    [MemberData(nameof(WithBrokenRule))]
    public void A_broken_rule_causes_the_stated_violation(string id)
    {
        var experiment = Experiment.Find(id);

        var cluster = Cluster.Run(experiment.Scenario);

        Assert.Contains(experiment.Violation, cluster.Violations.Select(static violation => violation.Rule.Name));
    }

    [Theory]
    [MemberData(nameof(All))]
    public void An_experiment_does_not_cause_a_violation_when_its_rule_is_intact(string id)
    {
        var cluster = Cluster.Run(Experiment.Find(id).Scenario with { Rule = "" });

        Assert.Empty(cluster.Violations);
    }

    /// <summary>
    /// The expected string lists each member's role and term, followed by the commands that a majority knows to be committed.
    /// </summary>
    [Theory]
    [InlineData("election", "F2 F2 L2")]
    [InlineData("write", "L2 F2 -2 a")]
    [InlineData("partition", "F3 F3 F3 L3 F3 a b")]
    [InlineData("conflicts", "L5 F5 F5 a a d")]
    [InlineData("odd", "F2 F2 P2 P2")]
    [InlineData("split-vote", "F3 F3 L3 F3 -1")]
    [InlineData("transfer", "F3 F3 L3")]
    public void Each_experiment_has_the_documented_result(string id, string expected)
    {
        var cluster = Cluster.Run(Experiment.Find(id).Scenario);

        var roles = cluster.Members.Select(static member =>
            member.Core is { } core ? $"{core.Role.ToString()[0]}{core.Term}" : $"-{member.Disk.HardState.Term}");
        var committed = cluster.Members.Select(static member => member.Core?.Commit ?? default)
            .Order().ElementAt(cluster.Members.Count / 2);
        var commands = cluster.Members.MaxBy(static member => member.Core?.Commit ?? default)!.Log.Entries
            .Where(entry => entry.Id.Index <= committed && entry.Kind == EntryKind.Command && !entry.Data.IsEmpty)
            .Select(ClusterMember.WordOf);
        Assert.Equal(expected, string.Join(' ', roles.Concat(commands)));
    }

    [Fact]
    public void The_majority_side_of_a_partitioned_five_member_cluster_elects_a_new_leader()
    {
        var scenario = Scenario.Parse("members=5&do=10+timeout+1,1000+cut+1+2+/+3+4+5&at=6000");

        Assert.Contains(Cluster.Run(scenario).Members, static member => member.Core is { Role: Role.Leader, Term.Value: 3 });
    }

    [Theory]
    [MemberData(nameof(All))]
    public void Each_experiment_shows_a_few_complete_statements(string id) => AssertShortAndComplete(Experiment.Find(id).Code);

    [Fact]
    public void Each_rule_shows_a_few_complete_statements() =>
        Assert.All(BrokenRules.All, static rule => AssertShortAndComplete(rule.Code));

    [Theory]
    [InlineData("write", "raft.CommitTo(")]
    [InlineData("partition", "raft.TruncateLog(")]
    [InlineData("conflicts", "LastWithTermAtMost(")]
    [InlineData("transfer", "SendTimeoutNow(")]
    [InlineData("half", "(voters / 2) + 1")]
    [InlineData("durable-vote", "Vote != raft.VotedFor")]
    [InlineData("up-to-date", "Term > other.Term")]
    public void An_experiment_shows_the_line_that_enforces_its_rule(string id, string expected) =>
        Assert.Contains(ConsensusSource.Excerpt(Experiment.Find(id).Code), line => line.Contains(expected));

    [Fact]
    public void A_forgotten_vote_is_described_in_words() => Assert.Contains(
        "member 3 votes for member 1 in term 2, but its disk contains term 2 with no vote",
        Cluster.Run(Experiment.Find("durable-vote").Scenario).Violations.Select(static violation => violation.Observation));

    [Fact]
    public void No_experiment_or_example_shows_a_raw_object()
    {
        var examples = BrokenRules.All.Where(static rule => rule.Example.Length > 0)
            .Select(static rule => Scenario.Parse(rule.Example) with { Rule = rule.Id });

        var texts = Experiment.All.Select(static one => one.Scenario).Concat(examples).Select(static scenario => Cluster.Run(scenario))
            .SelectMany(static cluster => cluster.Violations.Select(static violation => violation.Observation).Concat(cluster.Notes));

        Assert.All(texts, static text => Assert.DoesNotMatch(@"[{}=]|\b(Raft|System)\.\w", text));
    }

    private static void AssertShortAndComplete(string code)
    {
        var lines = ConsensusSource.Excerpt(code);

        Assert.InRange(lines.Length, 1, 6);
        Assert.Matches("[;}]$", lines[^1]);
    }
}
