// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.Client.Commands;
using Raft.Operator.Api;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

/// <summary>Shows the recent changes to a key or a prefix, to find the target of a rollback.</summary>
internal static class HistoryCommand
{
    private static readonly Option<string> Since = new("--since") { Description = "The earliest time: 10m, or 2026-12-17T01:30:00Z." };
    private static readonly Option<int> Limit = new("--limit") { Description = "The number of lines.", DefaultValueFactory = _ => 30 };

    private static readonly Option<bool> ShowValues =
        new("--show-values") { Description = "List each change with its written or deleted value." };

    public static Command Create() => KeyCommands.Create(
        new("history", "Print when keys have changed, newest first.") { KeyCommands.Prefix, Since, Limit, ShowValues }, ["KEY"], RunAsync);

    private static async Task RunAsync(Invocation call, RaftCluster cluster, string[] words)
    {
        var search = new HistorySearch(KeyCommands.SelectKeys(call, words[0]), call.Get(Since), call.Get(Limit), call.Get(ShowValues));
        using var tunnel = await MemberTunnel.OpenAsync(call, cluster);
        var options = await tunnel.AuthenticateAsync(call.Stop);
        await Terminal.ShowProgressAsync(
            show => search.RunAsync(request => tunnel.Client.Revisions.ListChangesAsync(request, options).ResponseAsync, show, call.Stop));
        if (!call.TryPrint(search.ToJson()))
            Console.WriteLine(search.ToText());
        call.ExitCode = search.IsInterrupted ? Flags.Interrupted : 0;
    }
}
