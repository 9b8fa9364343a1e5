// SPDX-License-Identifier: Apache-2.0

using Raft.EndToEnd.Tests.Workload;

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Assertions for the results of a scenario.</summary>
internal static class ScenarioAssertions
{
    /// <summary>Asserts that every acknowledged write is on every member, and that all reads and revisions were consistent.</summary>
    public static ScenarioOutcome LostNothing(this ScenarioOutcome outcome)
    {
        Assert.Equal(0, outcome.Lost);
        Assert.Empty(outcome.Inconsistencies);
        Assert.True(outcome.Acknowledged > 0, "no write was acknowledged");
        return outcome;
    }

    /// <summary>Asserts that every write succeeded, possibly after retries.</summary>
    public static ScenarioOutcome FailedNoWrite(this ScenarioOutcome outcome)
    {
        Assert.Equal(0, outcome.FailedWrites);
        return outcome;
    }

    public static ScenarioOutcome ChangedLeaderAtMost(this ScenarioOutcome outcome, int times)
    {
        Assert.True(outcome.LeadershipChanges <= times, $"{outcome.LeadershipChanges} leadership changes, at most {times} allowed");
        return outcome;
    }

    public static ScenarioOutcome StoppedWritingLessThan(this ScenarioOutcome outcome, TimeSpan limit)
    {
        Assert.True(outcome.LongestGap < limit, $"no write was acknowledged for {outcome.LongestGap}, allowed: {limit}");
        return outcome;
    }
}
