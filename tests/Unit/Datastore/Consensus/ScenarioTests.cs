// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.Tests;

/// <summary>
/// Verifies the expected output in every file in <c>tests/Scenarios</c>. <c>make scenarios-update</c> regenerates that output.
/// </summary>
public class ScenarioTests
{
    private static readonly string Folder = Path.Combine(Repository.Root, "tests/Scenarios");

    public static TheoryData<string> Files =>
        [.. Directory.EnumerateFiles(Folder, "*.txt").Select(static path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Files))]
    public void Each_scenario_produces_its_documented_output(string file)
    {
        var path = Path.Combine(Folder, file);
        var documented = File.ReadAllText(path);

        var actual = ScenarioRunner.Run(documented);

        if (Environment.GetEnvironmentVariable("UPDATE_SCENARIOS") == "1")
            File.WriteAllText(path, actual);
        else
            Assert.Equal(documented, actual);
    }
}
