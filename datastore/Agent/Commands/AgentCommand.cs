// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.CommandLine.Help;
using System.Security.Cryptography;
using Raft.AgentApi;
using Raft.Client.Commands;

namespace Raft.Agent.Commands;

/// <summary>The command line for people. Each command builds the same tasks as the operator.</summary>
internal static class AgentCommand
{
    /// <summary>The exit code if a confirmation was declined, or a check has failed.</summary>
    public const int Declined = 1;

    /// <summary>The exit code if a local file cannot be read or written, as in <c>sysexits.h</c>.</summary>
    private const int FileError = 74;

    public static async Task<int> RunAsync(
        string[] arguments, IReadOnlyDictionary<string, string> environment, TextWriter output, TextWriter error, CancellationToken stop)
    {
        // RootCommand would mistake ".Agent" in the name of the executable for a file extension.
        var root = new Command("raft-agent", "Verified backups, point-in-time recovery, rollbacks and standbys.") { new HelpOption() };
        foreach (var flag in ConnectionFlags.All.Concat(StoreFlags.All).Concat(CommandContext.Flags))
            root.Add(flag);
        (Command Command, Func<CommandContext, Task<int>> RunAsync)[] commands =
        [
            (TakeBackupCommand.Create(), TakeBackupCommand.RunAsync), (ArchiveCommand.Create(), ArchiveCommand.RunAsync),
            (ListCommand.Create(), ListCommand.RunAsync), (VerifyCommand.Create(), VerifyCommand.RunAsync),
            (RestoreFileCommand.Create(), RestoreFileCommand.RunAsync), (PrefixRollbackCommand.Create(), PrefixRollbackCommand.RunAsync),
            (FollowCommand.Create(), FollowCommand.RunAsync), (PromoteCommand.Create(), PromoteCommand.RunAsync),
        ];
        foreach (var (command, _) in commands)
            root.Add(command);

        var parsed = root.Parse(arguments.Length > 0 ? arguments : ["--help"], new() { ResponseFileTokenReplacer = null });
        if (parsed.Action is HelpAction)
            return parsed.Invoke(new() { Output = output, Error = error });

        var (selected, runAsync) = Array.Find(commands, one => one.Command == parsed.CommandResult.Command);
        var terminal = new CommandOutput(output, error, logsDetails: selected?.Name is ArchiveCommand.Name or FollowCommand.Name);
        var call = new CommandContext(parsed, environment.GetValueOrDefault, terminal, stop);
        try
        {
            // The words after a mistyped flag can be a password.
            if (parsed.UnmatchedTokens is [var word, ..])
                throw new FormatException($"unknown flag or word '{word.Split('=')[0]}'");
            if (parsed.Errors is [var mistake, ..])
                throw new FormatException(mistake.Message);

            var mistakes = VariableCheck.FindMistakes(root.Subcommands.Prepend(root).SelectMany(static one => one.Options), environment);
            var isRefused = mistakes.Count > 0 && ChangesData(parsed);
            if (StoreFlags.FindEmptyKey(call) is { } emptyKey)
            {
                mistakes.Add(emptyKey);
                isRefused |= parsed.CommandResult.Command.Name is "backup" or ArchiveCommand.Name;
            }

            if (isRefused)
                throw new FormatException($"nothing was written or deleted: {string.Join(". Also, ", mistakes)}");
            mistakes.ForEach(one => terminal.Say($"warning: {one}."));
            foreach (var name in ProviderVariables.FindQuoted(environment))
                terminal.Say($"warning: the store's library can take the quotes in {name} as part of its value; remove them.");
            return await runAsync(call);
        }
        catch (Exception problem)
        {
            var (failure, code) = Explain(problem, stop.IsCancellationRequested, selected is null ? "" : $" {selected.Name}");
            terminal.Say($"error: {failure.Message}");
            if (parsed.Errors.Count == 0 && call.WritesJson)
                terminal.WriteJson(new { Failure = failure });
            return code;
        }
    }

    /// <summary>A restore and a standby replace no data, and must stay possible in an emergency.</summary>
    private static bool ChangesData(ParseResult parsed) => parsed.CommandResult.Command.Name switch
    {
        "list" or "restore" or FollowCommand.Name or "promote" => false,
        "rollback" => !parsed.GetValue<bool>("--dry-run"),
        _ => true,
    };

    private static (AgentFailure Failure, int ExitCode) Explain(Exception problem, bool isStopped, string command)
    {
        var failure = problem switch
        {
            _ when isStopped => new(AgentFailureReason.Interrupted, "The command was stopped before it had completed."),
            FormatException or CryptographicException or FileNotFoundException or DirectoryNotFoundException => new(
                AgentFailureReason.InvalidTask, $"{problem.Message.TrimEnd('.')}. 'raft-agent{command} --help' describes the flags."),
            _ => problem.ToFailure(),
        };
        return failure.Reason switch
        {
            AgentFailureReason.InternalError when problem is IOException or UnauthorizedAccessException => (
                failure with { Message = $"{problem.Message.TrimEnd('.')}. Check the permissions and the free space." }, FileError),
            _ => (
                failure with { Message = $"{CommandOutput.Adapt(failure.Message).TrimEnd('.')}.{GetRemedy(failure.Reason)}" },
                failure.ExitCode),
        };
    }

    private static string GetRemedy(AgentFailureReason reason) => reason switch
    {
        AgentFailureReason.MemberUnavailable => " Check that a majority of the members is running, and --endpoints and the TLS flags.",
        AgentFailureReason.MemberRejected => " Check --endpoints, and --user or --cert, which needs the root role.",
        AgentFailureReason.StoreUnreachable => " Check --store, --store-endpoint and the credentials for the store.",
        _ => "",
    };
}
