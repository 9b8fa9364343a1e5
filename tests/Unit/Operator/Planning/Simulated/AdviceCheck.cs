// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Tests.Simulated;

/// <summary>Compares the texts that a person reads with the listed actions, which the enumerations carry out.</summary>
internal static partial class AdviceCheck
{
    private static readonly ConcurrentDictionary<string, string> Runbooks = new();

    public static void Verify(RaftClusterStatus status, IReadOnlyList<ProblemSummary> problems)
    {
        var actions = status.Actions ?? [];
        foreach (var problem in problems)
        {
            var text = $"{problem.Message} {problem.Remedy}";
            foreach (var command in ChangingCommand().Matches(text).Select(match => text[match.Index..]))
                Assert.True(actions.Any(action => Offers(action, command)), $"{problem.Reason} advises an unlisted command: {command}");
            AssertWarnsBeforeDeletion(text);
            if (problem.Runbook is { } runbook)
                Assert.True(Read(runbook).Contains($"`{problem.Reason}`", StringComparison.Ordinal), $"{runbook} lacks {problem.Reason}");
        }

        foreach (var action in actions)
        {
            var text = $"{action.Description} {action.Command}";
            AssertWarnsBeforeDeletion(text);
            Assert.True(action.CanLoseWrites || !Deletion().IsMatch(text), $"{action.Kind} deletes PVCs, but claims to lose no write");
        }
    }

    /// <summary>An action with several steps has its command in the description.</summary>
    private static bool Offers(ClusterAction action, string text) => action.Command is { } command
        ? text.StartsWith(command, StringComparison.Ordinal)
        : action.Description.Contains($"`{text.Split('`')[0]}`", StringComparison.Ordinal);

    private static void AssertWarnsBeforeDeletion(string text)
    {
        if (Deletion().Match(text) is { Success: true } deletion)
            Assert.True(Warning().IsMatch(text[..deletion.Index]), $"the advice deletes PVCs without a warning: {text}");
    }

    private static string Read(string runbook) =>
        Runbooks.GetOrAdd(runbook, static name => File.ReadAllText(Repository.Find($"docs/runbooks/{name}.md")));

    [GeneratedRegex("kubectl (annotate|patch|delete|raft replace)")]
    private static partial Regex ChangingCommand();

    [GeneratedRegex(@"(?<!not )\bdelete [^.;]*pvc", RegexOptions.IgnoreCase)]
    private static partial Regex Deletion();

    [GeneratedRegex("only copy|give up all writes")]
    private static partial Regex Warning();
}
