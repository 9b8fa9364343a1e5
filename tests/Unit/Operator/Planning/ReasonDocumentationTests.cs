// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Tests;

public sealed class ReasonDocumentationTests
{
    [Fact]
    public void The_reference_lists_every_reason_of_the_Progressing_condition()
    {
        var documented = File.ReadLines(Repository.Find("docs/reference/raftcluster.md"))
            .SkipWhile(line => line != "### Reasons of the Progressing condition")
            .TakeWhile(line => !line.StartsWith("## ", StringComparison.Ordinal))
            .Where(line => line.StartsWith("| ", StringComparison.Ordinal))
            .Skip(1) // the header row
            .Select(line => line.Split('|')[1].Trim());

        // The rule for a cluster that is being deleted takes no step, so it reports Settled.
        var reasons = Planner.Rules.Where(rule => rule.Name != "deleting").Select(rule => ConditionReport.PascalCase(rule.Name));

        Assert.Equal(reasons.Distinct().Order(), documented.Order());
    }
}
