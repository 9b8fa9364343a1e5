// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Scripts.Tests;

/// <summary>Verifies that the scripts work with bash 3.2, which macOS ships, regardless of the user's shell settings.</summary>
[Trait("Starts", "processes")]
public sealed partial class PortabilityTests
{
    /// <summary>Scripts that only run on Debian.</summary>
    private static readonly string[] DebianOnly =
    [
        "operator/deploy/cluster/plain", "tests/EndToEnd/docker/", "tests/Integration/Robustness/", "tests/Integration/Surroundings/",
        "tests/Benchmarks/",
    ];

    public static TheoryData<string> Scripts() =>
        [.. SimulatedMachine.ScriptsOf("tests")
            .Concat(SimulatedMachine.ScriptsOf("datastore"))
            .Concat(SimulatedMachine.ScriptsOf("operator"))
            .Concat(SimulatedMachine.ScriptsOf("charts"))
            .Where(script => !DebianOnly.Any(folder => script.StartsWith(folder, StringComparison.Ordinal)))];

    [Theory]
    [MemberData(nameof(Scripts))]
    public void Scripts_do_not_use_features_of_newer_bash_versions(string script) =>
        Assert.DoesNotMatch(LaterBash(), SimulatedMachine.Read(script));

    /// <summary>
    /// Bash 3.2 mistakes the parenthesis after a case pattern for the end of the substitution and reports a syntax error.
    /// </summary>
    [Fact]
    public void Scripts_do_not_use_case_statements_in_command_substitutions() =>
        Assert.DoesNotContain(AllScripts(), static script => SubstitutedCase().IsMatch(SimulatedMachine.Read(script)));

    /// <summary>
    /// If the source path ends with a slash, `cp` on macOS copies the directory's contents instead of the directory itself.
    /// </summary>
    [Fact]
    public void Copies_folders_without_a_trailing_slash() =>
        Assert.DoesNotContain(AllScripts(), static script => CopyWithSlash().IsMatch(SimulatedMachine.Read(script)));

    /// <summary>
    /// With `set -u`, bash before 4.4 treats an empty array as an unset variable, unless its expansion is written as ${a[@]+"${a[@]}"}.
    /// </summary>
    [Theory]
    [MemberData(nameof(Scripts))]
    public void Guards_the_expansion_of_arrays_that_may_be_empty(string script)
    {
        var text = SimulatedMachine.Read(script);
        var unguarded =
            from Match declaration in EmptyArray().Matches(text)
            let name = declaration.Groups["name"].Value
            where Regex.IsMatch(text, $$"""(?<!\+)"\$\{{{name}}\[@\]\}""") && !Regex.IsMatch(text, $$"""\$\{#{{name}}\[@\]\}""")
            select name;

        Assert.Empty(unguarded);
    }

    /// <summary>If CDPATH is set, `cd` may resolve a relative path to the wrong directory, and it prints the directory name.</summary>
    [Fact]
    public void Scripts_find_their_own_directory_regardless_of_CDPATH()
    {
        Assert.Contains(".ci/run", AllScripts());
        Assert.DoesNotContain(AllScripts(), static script => RelativeChange().IsMatch(SimulatedMachine.Read(script)));
    }

    /// <summary>
    /// `grep -q` and `head` exit before they have read all input. The upstream command can then fail with SIGPIPE, and with `pipefail` the
    /// whole pipeline fails, depending on the timing.
    /// </summary>
    [Fact]
    public void Pipelines_consume_all_of_their_input() =>
        Assert.DoesNotContain(AllScripts(), static script => EarlyExit().IsMatch(SimulatedMachine.Read(script)));

    /// <summary>
    /// Regression test: clones on one machine share the cache, and concurrent Kubernetes builds deleted each other's files.
    /// </summary>
    [Fact]
    public async Task Only_one_script_at_a_time_builds_the_same_binary()
    {
        using var machine = new SimulatedMachine();
        File.CreateSymbolicLink(machine.PathOf("bin/flock"), "/usr/bin/flock");
        File.WriteAllText(
            machine.PathOf("repository/build.sh"),
            """source operator/deploy/prerequisites.sh; lock_cache program; mkdir "$STATE/work" && sleep 0.3 && rm -r "$STATE/work" """);

        var runs = await Task.WhenAll(machine.RunAsync("build.sh", []), machine.RunAsync("build.sh", []), machine.RunAsync("build.sh", []));

        Assert.All(runs, static run => Assert.Equal(0, run.ExitCode));
    }

    private static string[] AllScripts() =>
        [.. new[] { ".ci", "charts", "datastore", "operator", "tests" }.SelectMany(SimulatedMachine.ScriptsOf)];

    [GeneratedRegex(@"[$<]\(([^()]|\([^()]*\))*\bcase \S+ in\b")]
    private static partial Regex SubstitutedCase();

    [GeneratedRegex(@"\bcp -[a-zA-Z]*[rRa] \S+/""? ")]
    private static partial Regex CopyWithSlash();

    [GeneratedRegex(@"\| *(grep -[a-zA-Z]*[qm]|head)\b")]
    private static partial Regex EarlyExit();

    [GeneratedRegex(@"(?<!CDPATH='' )\bcd ""?\$\(dirname")]
    private static partial Regex RelativeChange();

    [GeneratedRegex(@"\b(mapfile|readarray|coproc)\b|\b(declare|local) -[a-zA-Z]*[An]|\bwait -n\b|\$\{\w+(,,|\^\^)|&>>|\|&|\[\[ -v ")]
    private static partial Regex LaterBash();

    [GeneratedRegex(@"(?m)\b(?<name>\w+)=\(\)")]
    private static partial Regex EmptyArray();
}
