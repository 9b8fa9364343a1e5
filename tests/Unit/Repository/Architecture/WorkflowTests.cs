// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests;

public sealed partial class WorkflowTests
{
    private const string Installer = ".github/install-micromamba.sh";

    /// <summary>The targets for which GitHub's runners have all tools. Any other target is assumed to need micromamba.</summary>
    private static readonly HashSet<string> TargetsWithoutMicromamba =
        ["audit", "build", "images", "lab", "package", "test", "test-servers"];

    [Fact]
    public void Each_job_installs_micromamba_before_a_target_needs_it()
    {
        var problems =
            from file in SourceTree.Files(".github/workflows", "*.yml")
            from command in CommandsThatLackMicromamba(File.ReadAllText(file.FullName))
            select $"{file.Name}: `{command}` needs {Installer} earlier in its job";

        var found = problems.ToList();

        Assert.True(found.Count == 0, string.Join('\n', found));
    }

    [Theory]
    [InlineData("- run: make e2e QUICK=1")]
    [InlineData("- run: make test PROJECT=Operator")]
    [InlineData($"- run: make lint\n- run: {Installer}")]
    [InlineData($"# {Installer}\n- run: make lint")]
    [InlineData($"- run: {Installer}\n  other-job:\n- run: make lint")]
    public void A_missing_installation_is_found(string workflow) => Assert.Single(CommandsThatLackMicromamba(workflow));

    private static IEnumerable<string> CommandsThatLackMicromamba(string workflow) =>
        from job in JobName().Split(Comment().Replace(workflow, ""))
        from command in MakeCommand().Matches(job.Split(Installer)[0])
        where !TargetsWithoutMicromamba.Contains(command.Groups[1].Value) || SelectsTestsWithPrograms(command.Value)
        select command.Value;

    private static bool SelectsTestsWithPrograms(string command) =>
        command.Contains("PROJECT=", StringComparison.Ordinal) || command.Contains("NEEDS=", StringComparison.Ordinal);

    [GeneratedRegex(@"^  [\w-]+: *$", RegexOptions.Multiline)]
    private static partial Regex JobName();

    [GeneratedRegex(@"(?<!\S)#.*")]
    private static partial Regex Comment();

    [GeneratedRegex(@"\bmake +([\w-]+).*")]
    private static partial Regex MakeCommand();
}
