// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Releases;
using Raft.Processes;

namespace Raft.Agent.Tests.Guarantees;

/// <summary>Runs recoveries, rehearsals and copies in a random order. <see cref="HistorySequence"/> knows the true history.</summary>
public sealed class HistorySequenceTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, ScenarioSize.Select(1, 10))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task No_command_returns_or_deletes_the_data_of_another_history(int seed)
    {
        var steps = Enum.GetValues<HistoryStep>();
        new Random(seed).Shuffle(steps);
        await using var sequence = new HistorySequence(ServerProgram.Raft, AgentProcess.ProgramPath, knowsSites: true);

        await sequence.RunAsync(steps);
    }

    [Theory]
    [InlineData(HistoryStep.Rehearsal, "the restore has returned")]
    [InlineData(HistoryStep.SecondRestoreOfSource, "the standby has followed")]
    [Trait("Needs", "releases")]
    public async Task The_sequence_fails_with_release_0_9_0(HistoryStep step, string expected)
    {
        var release = new Release(Release.Tenth);
        await using var sequence = new HistorySequence(release.Server, release.FindProgram("Agent"), knowsSites: false);

        var failure = await Assert.ThrowsAsync<Xunit.Sdk.TrueException>(() => sequence.RunAsync([step]));

        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }
}
