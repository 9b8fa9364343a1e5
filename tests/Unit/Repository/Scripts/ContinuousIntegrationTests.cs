// SPDX-License-Identifier: Apache-2.0

namespace Raft.Scripts.Tests;

/// <summary>Tests which steps <c>.ci/run</c> runs, with a simulated make.</summary>
[Trait("Starts", "processes")]
public sealed class ContinuousIntegrationTests : IDisposable
{
    private const string Cleanup = "down WIPE=1";

    private static readonly string[] Targets =
        ["test", "lint", "counts", "test-all NEEDS=sdk programs AFTER_SHORT=1 OMIT_SLOW=1 BUILD_IMAGES=1", "up QUICK=1", "e2e QUICK=1"];

    private readonly SimulatedMachine _machine = new();

    public ContinuousIntegrationTests()
    {
        _machine.CopyIntoRepository(".ci/run");
        _machine.Install("engine.sh", "", "repository/tests/EndToEnd/docker");
        _machine.Install("install-programs.sh", "exit 1", "repository/tests");
        _machine.Install("make", """echo "$*" >> "$STATE/calls"; echo '10 passed, 0 failed'; [ "$1" != "${FAILS:-}" ]""");
    }

    public void Dispose() => _machine.Dispose();

    [Fact]
    public async Task Runs_all_steps_by_default()
    {
        var (exitCode, output) = await _machine.RunAsync(".ci/run", []);

        Assert.True(exitCode == 0, output);
        Assert.Equal([Cleanup, .. Targets, Cleanup], _machine.Calls);
        Assert.DoesNotContain("Omitted", output);
        Assert.EndsWith("\n33 passed, 0 failed, 0 skipped\n", output);
    }

    [Theory]
    [InlineData("lint", 1, "test")]
    [InlineData("servers", 3, "test lint counts")]
    [InlineData("e2e", 5, "test lint counts servers up")]
    public async Task Starts_at_a_named_step_and_names_the_omitted_ones(string step, int first, string omitted)
    {
        var (exitCode, output) = await _machine.RunAsync(".ci/run", ["--from", step]);

        Assert.True(exitCode == 0, output);
        Assert.Equal([Cleanup, .. Targets[first..], Cleanup], _machine.Calls);
        Assert.Contains($"\nOmitted steps: {omitted}\n", output);
    }

    [Fact]
    public async Task Stops_at_a_failed_step_and_says_how_to_continue()
    {
        var (exitCode, output) = await _machine.RunAsync(".ci/run", [], "FAILS=counts");

        Assert.Equal(1, exitCode);
        Assert.Equal([Cleanup, .. Targets[..3], Cleanup], _machine.Calls);
        Assert.EndsWith(".ci/run --from counts\n\n11 passed, 1 failed, 0 skipped\n", output);
    }

    [Theory]
    [InlineData("--from")]
    [InlineData("--from", "tests")]
    [InlineData("--from", "lint", "up")]
    [InlineData("lint")]
    public async Task Rejects_other_arguments_before_it_deletes_the_cluster(params string[] arguments)
    {
        var (exitCode, output) = await _machine.RunAsync(".ci/run", arguments);

        Assert.Equal(2, exitCode);
        Assert.Contains("test lint counts servers up e2e", output);
        Assert.Empty(_machine.Calls);
    }
}
