// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.Operator.Api;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

/// <summary>Implements the protocol with which kubectl completes the arguments of plugins.</summary>
internal static class CompletionCommand
{
    public static Command Create()
    {
        var command = new Command("completion", "Print the script to save as kubectl_complete-raft on your PATH.");
        command.SetAction(_ => Console.Write("#!/bin/sh\nexec kubectl raft __complete \"$@\"\n"));
        return command;
    }

    public static async Task<int> CompleteAsync(Command root, string[] words)
    {
        var (parsed, partial) = (root.Parse(string.Join(' ', words)), words.LastOrDefault(""));
        var candidates = parsed.GetCompletions().Select(item => item.Label).ToList();
        var isValue = words is [.., ['-', ..], _];
        if (!partial.StartsWith('-'))
            candidates.RemoveAll(word => word[0] is '-' or '/');
        if (!isValue && !partial.StartsWith('-') && parsed.CommandResult.Command.Arguments.Count > 0)
        {
            var listing = ListNamesAsync(parsed);
            await ((Task)listing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the shell cannot show an error
            candidates.AddRange(listing.IsCompletedSuccessfully ? await listing : []);
        }

        foreach (var word in candidates.Where(word => word.StartsWith(partial, StringComparison.Ordinal)))
            Console.WriteLine(word);
        Console.WriteLine(isValue ? ":0" : ":4"); // 4 keeps the shell from offering files
        return 0;
    }

    private static async Task<IEnumerable<string>> ListNamesAsync(ParseResult parsed)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        using var api = await ResourceApi.ConnectAsync(parsed, timeout.Token);
        var clusters = await api.ListAsync<RaftCluster>();
        return parsed.CommandResult.Command.Name == "replace"
            ? clusters.SelectMany(cluster => cluster.Status.Members ?? []).Select(member => member.Name)
            : clusters.Select(cluster => cluster.Metadata.Name);
    }
}
