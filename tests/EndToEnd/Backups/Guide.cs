// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Backups;

/// <summary>Runs the unmodified <c>sh</c> blocks of a how-to guide in the test namespace.</summary>
internal sealed partial class Guide(EndToEndEnvironment environment, string name)
{
    /// <summary>The shell variables that the guide asks its reader to set.</summary>
    public Dictionary<string, string> Variables { get; } = new()
    {
        ["RAFT_IMAGE"] = $"{environment.Registry}/raft-datastore",
        ["RAFT_VERSION"] = environment.FirstTag,
    };

    /// <summary>The working directory, which keeps the files that the commands create out of the source tree.</summary>
    public string Folder => Path.Combine(environment.Artifacts, "guides");

    private string Documents => Path.Combine(environment.Kubernetes.Repository, "docs");

    /// <summary>Runs the sections with these headings in one shell, and returns their output. Stops at the first error.</summary>
    public Task<string> RunAsync(params string[] headings)
    {
        Directory.CreateDirectory(Folder);
        var script =
            $"""
            config=$(mktemp)
            trap 'rm -f "$config"' EXIT
            kubectl config view --flatten --minify > "$config"
            export KUBECONFIG=$config
            kubectl config set-context --current --namespace {EndToEndEnvironment.Namespace}
            cd "$1"
            {string.Concat(headings.Select(GetCommands))}
            """;
        return Command.RunAsync(
            "env", [.. Variables.Select(pair => $"{pair.Key}={pair.Value}"), "bash", "-euc", script, name, Folder], input: "yes\n");
    }

    private string GetCommands(string heading)
    {
        var section = File.ReadAllText(Path.Combine(Documents, "how-to", $"{name}.md")).Split("\n## ")
            .SingleOrDefault(text => text.StartsWith($"{heading}\n", StringComparison.Ordinal));
        var commands = string.Concat(ShellBlock().Matches(section ?? "").Select(match => match.Groups[1].Value));
        Assert.True(commands.Length > 0, $"{name}.md has no commands under the heading '{heading}'");
        return commands;
    }

    [GeneratedRegex("^```sh\n(.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex ShellBlock();
}
