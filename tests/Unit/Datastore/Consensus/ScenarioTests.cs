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
        var documented = File.ReadAllText(path).ReplaceLineEndings("\n");

        var actual = ScenarioRunner.Run(documented);

        if (Environment.GetEnvironmentVariable("UPDATE_SCENARIOS") == "1")
            File.WriteAllText(path, actual);
        else
            Assert.Equal(documented, actual);
    }

    [Theory]
    [InlineData("write a", "has no leader")]
    [InlineData("crash 4", "has no such member")]
    [InlineData("timout 1", "unknown command")]
    public void A_mistake_is_reported_with_its_line(string command, string cause)
    {
        var error = Assert.Throws<InvalidDataException>(
            () => ScenarioRunner.Run($"A question\r\n> cluster 3\r\n> logs\r\n> {command}\r\n"));

        Assert.Matches($"^line 4, '{command}': .*{cause}", error.Message);
    }
}
