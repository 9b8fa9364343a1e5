// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Raft.Simulation.Exhaustive;
using Raft.World;
using Raft.World.Rules;

namespace Raft.Simulation.Tests;

/// <summary>The small version of <c>make check</c>.</summary>
[Trait("Cases", "scaled")]
public sealed class ExplorerTests : IDisposable
{
    private readonly DirectoryInfo _pages = Directory.CreateTempSubdirectory("raft-check-");

    public static TheoryData<string> Situations => [.. Situation.All.Select(situation => situation.Name)];

    public static TheoryData<string> Mutations => [.. BrokenRules.Checked.Select(rule => rule.Id)];

    public void Dispose() => _pages.Delete(recursive: true);

    [Theory]
    [Trait("Duration", "slow")]
    [MemberData(nameof(Situations))]
    public void No_order_of_events_violates_a_rule_and_the_lab_reaches_the_same_states(string name)
    {
        var situation = Situation.Find(name);

        var search = new Explorer(situation, BrokenRules.None).RunTo(situation.SmallDepth - (RandomCases.IsQuickRun ? 4 : 0));

        Assert.True(search.Counterexample is null, $"{search.Counterexample}");
        Assert.InRange(search.Frontier.Count, 100, int.MaxValue);

        // The lab neither copies members nor reuses results, so a field that the search shares or overlooks shows as a difference.
        Assert.All(search.Frontier.Chunk(search.Frontier.Count / 100).Select(chunk => chunk[0]), state => Assert.Equal(
            state.Members.Select(node => ObjectGraph.Hash(node.Member.State)),
            new LabReplay(situation, BrokenRules.None, state.Path).Cluster.Members.Select(member => ObjectGraph.Hash(member.State))));
    }

    [Theory]
    [MemberData(nameof(Mutations))]
    public void Saves_a_counterexample_that_fails_in_the_lab_only_with_the_broken_rule(string id)
    {
        Assert.Equal(0, new CheckCommand(_pages.FullName, TextWriter.Null).Run(BrokenRules.Find(id).Situation!, mutation: id));

        var link = WebUtility.HtmlDecode(File.ReadAllText(Path.Combine(_pages.FullName, $"{id}.html")).Split('"')[3]);
        var scenario = Scenario.Parse(link.Split('#')[1]);
        Assert.Contains(Cluster.Run(scenario).Violations, violation => violation.IsDamage || violation.Rule.Name == "Progress");
        Assert.Empty(Cluster.Run(scenario with { Rule = "" }).Violations);
    }

    [Fact]
    public void A_search_without_a_counterexample_prints_its_depth()
    {
        using var output = new StringWriter();

        Assert.Equal(1, new CheckCommand(_pages.FullName, output).Run("unsynced-entry", "4", "early-vote-request"));
        Assert.Contains("none in unsynced-entry, up to depth 4", output.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("SITUATION=", output.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("vote", "", "", "expected one of election, ")]
    [InlineData("", "-1", "", "expected a number")]
    [InlineData("", "", "quorum", "half-quorum")]
    public void A_wrong_argument_names_the_valid_ones(string situation, string depth, string mutation, string expected)
    {
        using var output = new StringWriter();

        Assert.Equal(2, new CheckCommand(_pages.FullName, output).Run(situation, depth, mutation));
        Assert.Contains(expected, output.ToString(), StringComparison.Ordinal);
    }
}
