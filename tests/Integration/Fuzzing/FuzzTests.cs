// SPDX-License-Identifier: Apache-2.0

namespace Raft.Fuzzing.Tests;

/// <summary>
/// Replays the corpus and a fixed number of mutated inputs for each target. No input may crash a member, hang it, or allocate unbounded
/// memory.
/// </summary>
public sealed class FuzzTests
{
    [Theory]
    [InlineData("log", 1500)]
    [InlineData("snapshot", 150)]
    [InlineData("peer", 2000)]
    [InlineData("request", 1500)]
    [InlineData("record", 4000)]
    [InlineData("gateway", 1500)]
    [InlineData("restore", 300)]
    [InlineData("bolt", 2000)]
    [InlineData("token", 2000)]
    [InlineData("metadata", 4000)]
    public void Each_target_handles_mutated_inputs_without_failures(string name, int inputs)
    {
        var target = FuzzCommand.Targets.Single(target => target.Name == name);
        var fuzzer = new Fuzzer(target, seed: 1);

        var failures = fuzzer.Run(count => count < inputs);

        Assert.True(failures.Count == 0, string.Join(Environment.NewLine, failures.Select(static failure => failure.Finding)));
        Assert.True(fuzzer.Outcomes.Values.Sum() > inputs, "the corpus is empty");

        // If all inputs have the same outcome, the mutations are too strong or too weak.
        Assert.Contains("accepted", fuzzer.Outcomes.Keys);
        Assert.Contains(fuzzer.Outcomes.Keys, static outcome => outcome.StartsWith("rejected", StringComparison.Ordinal));
    }
}
