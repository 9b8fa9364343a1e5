// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Tests;

public sealed class ReasonDocumentationTests
{
    [Fact]
    public void The_reference_lists_every_reason_of_the_Progressing_condition()
    {
        var reference = File.ReadAllText(Repository.Find("docs/reference/raftcluster.md"));

        // The rule for a cluster that is being deleted takes no step, so it reports Settled.
        var reasons = Planner.Rules.Where(rule => rule.Name != "deleting").Select(rule => ConditionReport.PascalCase(rule.Name));

        Assert.All(reasons, reason => Assert.Contains($"`{reason}`", reference, StringComparison.Ordinal));
    }
}
