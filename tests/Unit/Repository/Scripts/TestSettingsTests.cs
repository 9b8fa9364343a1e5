// SPDX-License-Identifier: Apache-2.0

namespace Raft.Scripts.Tests;

/// <summary>Tests the settings with which the make targets compile and run a test project, with a simulated SDK.</summary>
[Trait("Starts", "processes")]
public sealed class TestSettingsTests : IDisposable
{
    private const string Project = "tests/Unit/Sample";

    private readonly SimulatedMachine _machine = new();

    public TestSettingsTests()
    {
        _machine.Link("make");
        _machine.CopyIntoRepository("Makefile");
        _machine.CopyIntoRepository("tests/run.sh");
        _machine.Install("dotnet", """
            if [ "$1" = --list-sdks ]; then echo '10.0.100 [/dotnet/sdk]'; else echo "$1 $2 analyzers=$RunAnalyzers" >> "$STATE/calls"; fi
            """);
        foreach (var project in (string[])[Project, "tests/Simulation", .. Integration("Agent", "Fuzzing", "Robustness")])
        {
            _machine.Install("Tests", $"""
                echo "run {project} QUICK=$QUICK $*" >> "$STATE/calls"
                echo 'Total: 1, Errors: 0, Failed: 0, Skipped: 0, Time: 1s'
                """, $"repository/{project}/bin/Release/net10.0");
            File.WriteAllText(_machine.PathOf($"repository/{project}/Tests.csproj"), "");
        }

        static IEnumerable<string> Integration(params string[] names) => names.Select(static name => $"tests/Integration/{name}");
    }

    public void Dispose() => _machine.Dispose();

    /// <summary>The analyzers run unless the variable is false.</summary>
    [Theory]
    [InlineData("test", "false", "1")]
    [InlineData("test NEEDS=sdk", "false", "1")]
    [InlineData("test RunAnalyzers=true", "true", "1")]
    [InlineData("test QUICK=0", "", "")]
    [InlineData("test FULL=1", "", "")]
    [InlineData("test-servers", "", "")]
    public async Task A_project_runs_completely_and_has_the_quick_settings_unless_asked_otherwise(
        string target, string analyzers, string quick)
    {
        _machine.Install("install-programs.sh", "", "repository/tests");

        var (exitCode, output) = await _machine.ShellAsync($"make {target} PROJECT=Sample");

        Assert.True(exitCode == 0, output);
        Assert.Equal(2, _machine.Calls.Count);
        Assert.Equal($"build {Project} analyzers={analyzers}", _machine.Calls[0]);
        Assert.StartsWith($"run {Project} QUICK={quick} ", _machine.Calls[1]);
        Assert.DoesNotContain("Starts=", _machine.Calls[1]);
        Assert.Equal(quick == "1", output.Contains("QUICK=0 adds"));
    }

    [Fact]
    public async Task After_the_short_tests_only_those_run_that_need_processes_or_more_cases()
    {
        _machine.Link("nice");
        File.WriteAllText(_machine.PathOf("repository/tests/Simulation/Tests.cs"), """[Trait("Cases", "scaled")]""");

        var (exitCode, output) = await _machine.ShellAsync("make test-servers NATIVE=0 AFTER_SHORT=1");

        Assert.True(exitCode == 0, output);
        Assert.Collection(
            _machine.Calls.Skip(1).Order(StringComparer.Ordinal),
            static call => Assert.Matches("^run tests/Integration/Agent .* -trait- Starts=nothing$", call),
            static call => Assert.Matches("^run tests/Integration/Robustness .* -trait- Starts=nothing$", call),
            static call => Assert.Matches("^run tests/Simulation .* -trait Starts=[*] -trait Cases=scaled$", call));
    }

    [Fact]
    public async Task The_slow_tests_are_omitted_on_request_and_then_run_on_their_own()
    {
        _machine.Install("install-programs.sh", "", "repository/tests");
        File.WriteAllText(_machine.PathOf($"repository/{Project}/Tests.cs"), """[Trait("Duration", "slow")]""");
        File.WriteAllText(_machine.PathOf("repository/tests/Simulation/Tests.cs"), """// mentions [Trait("Duration", "slow")]""");

        var (exitCode, output) = await _machine.ShellAsync("make test-servers PROJECT=Sample OMIT_SLOW=1 && tests/run.sh --slow");

        Assert.True(exitCode == 0, output);
        Assert.Collection(
            _machine.Calls.Where(static call => call.StartsWith("run ", StringComparison.Ordinal)),
            static call => Assert.Matches($"^run {Project} .* -trait- Duration=slow$", call),
            static call => Assert.Matches($"^run {Project} .* -trait Duration=slow -trait- Needs=extras -trait- Needs=releases$", call));
    }

    [Fact]
    public async Task The_scenarios_run_only_in_the_projects_that_have_some()
    {
        _machine.Install("install-programs.sh", "", "repository/tests");
        File.WriteAllText(_machine.PathOf($"repository/{Project}/Tests.cs"), """[Trait("Scenario", "B1")]""");

        var (exitCode, output) = await _machine.ShellAsync("tests/run.sh --scenarios");

        Assert.True(exitCode == 0, output);
        var run = Assert.Single(_machine.Calls, static call => call.StartsWith("run ", StringComparison.Ordinal));
        Assert.Matches($"^run {Project} .* -trait Scenario=[*] -showLiveOutput$", run);
    }

    [Fact]
    public async Task Without_a_project_only_the_short_tests_run()
    {
        var (exitCode, output) = await _machine.ShellAsync("make test");

        Assert.True(exitCode == 0, output);
        Assert.Equal("build tests/Quick.slnf analyzers=false", _machine.Calls[0]);
        Assert.Equal(6, _machine.Calls.Count);
        Assert.All(_machine.Calls.Skip(1), static call => Assert.Matches("QUICK=1 .* Starts=", call));
    }
}
