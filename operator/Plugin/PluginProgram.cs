// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.CommandLine.Help;
using Raft.Client.Commands;
using Raft.Operator.Api;
using Raft.Operator.Plugin.Commands;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin;

internal static class PluginProgram
{
    public static async Task<int> Main(string[] arguments)
    {
        SystemAuthorities.Skip();
        ResourceJson.AllowDeepNesting();
        arguments = [.. arguments.Select(argument => argument is "--dry-run=client" or "--dry-run=server" ? "--dry-run" : argument)];

        // The arguments after -- belong to etcdctl.
        var own = arguments.TakeWhile(argument => argument != "--").ToArray();
        var ctl = CtlCommand.Create([.. arguments.Skip(own.Length + 1)]);
        var root = new Command("kubectl-raft", "Inspects and operates RaftClusters.")
        {
            new HelpOption(), new VersionOption(), Flags.Namespace, Flags.Context, Flags.Kubeconfig, Flags.As, Flags.AsGroup, Flags.AsUid,
            StatusCommand.Create(), PlanCommand.Create(), KeyCommands.Get(), KeyCommands.Put(), KeyCommands.Watch(), ctl,
            HistoryCommand.Create(), AuditCommand.Create(), UsageCommands.Usage(), UsageCommands.Top(),
            BackupCommands.Backup(), BackupCommands.Backups(), RestoreCommand.Create(), RollbackCommand.Create(), RecoverCommand.Create(),
            PromotionCommand.Create(), RaiseCommand.Create(), MemberCommands.Restart(), MemberCommands.Replace(), ReportCommand.Create(),
            CompletionCommand.Create(),
        };
        if (arguments is ["__complete", .. var words])
            return await CompletionCommand.CompleteAsync(root, words);

        // Keys and values can start with @.
        var syntax = new ParserConfiguration { ResponseFileTokenReplacer = null };
        var parsed = root.Parse(arguments is [] ? ["--help"] : own, syntax);
        if (parsed.CommandResult.Command != ctl && own.Length < arguments.Length)
            parsed = root.Parse(arguments, syntax);

        // The parser would take a misspelled flag for an argument, such as the value of a put.
        var unknown = parsed.CommandResult.Children.OfType<System.CommandLine.Parsing.ArgumentResult>().SelectMany(one => one.Tokens)
            .FirstOrDefault(token => token.Value is ['-', _, ..] && own.Contains(token.Value));
        var problem = unknown is not null ? $"unknown flag {unknown.Value}; if it is an argument, put -- before it."
            : parsed.Errors.Count == 0 ? null
            : parsed.CommandResult.Command == ctl ? "the arguments for etcdctl must follow --."
            : parsed.Errors[^1].Message;
        if (problem is null)
            return await HangUp.InvokeAsync(parsed);

        await Console.Error.WriteLineAsync($"error: {problem} See --help.");
        return 1;
    }
}
