// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.Client.Commands;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>The flags and arguments that several commands have.</summary>
internal static class Flags
{
    /// <summary>The exit code after Ctrl-C.</summary>
    public const int Interrupted = 130;

    public static readonly Option<string> Namespace = new("--namespace", "-n") { Description = "The namespace.", Recursive = true };
    public static readonly Option<string> Context = new("--context") { Description = "The kubeconfig context.", Recursive = true };
    public static readonly Option<string> Kubeconfig = new("--kubeconfig") { Description = "The kubeconfig file.", Recursive = true };
    public static readonly Option<string> As = new("--as") { Description = "The user to impersonate.", Recursive = true };
    public static readonly Option<string[]> AsGroup = new("--as-group") { Description = "A group to impersonate.", Recursive = true };
    public static readonly Option<string> AsUid = new("--as-uid") { Description = "The UID to impersonate.", Recursive = true };
    public static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask for confirmation." };
    public static readonly Option<string> Store = new("--store") { Description = "The RaftBackupStore, if several are possible." };

    public static readonly Option<string> Output =
        new Option<string>("--output", "-o") { Description = "The output format." }.AcceptOnlyFromAmong("json", "yaml");

    public static readonly Option<bool> DryRun = new("--dry-run") { Description = "Print the change instead of making it." };

    public static readonly Option<bool> Wait = new("--wait") { Description = "Wait for the result.", DefaultValueFactory = _ => true };

    public static readonly Option<string> Timeout = new("--timeout") { Description = "The longest wait.", DefaultValueFactory = _ => "1h" };

    public static readonly Argument<string> Cluster = new("CLUSTER")
    {
        Description = "The RaftCluster. Optional if the namespace has only one.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    /// <summary>Sets the action of a command that changes a resource, and adds the flags of such commands.</summary>
    public static Command Changing(this Command command, Func<Invocation, Task> run)
    {
        foreach (var option in (Option[])[DryRun, Output, Wait, Timeout])
            command.Add(option);
        return command.Running(call =>
        {
            TimeArguments.ParseDuration(call.Get(Timeout)!); // fail before the change
            return run(call);
        });
    }

    /// <summary>Sets the action of a command. Any failure becomes one line on standard error.</summary>
    public static Command Running(this Command command, Func<Invocation, Task> run)
    {
        command.SetAction(async (parsed, stop) =>
        {
            try
            {
                using var api = await ResourceApi.ConnectAsync(parsed, stop);
                var call = new Invocation(parsed, api, stop);
                await run(call);
                return call.ExitCode;
            }
            catch (Exception error)
            {
                if (stop.IsCancellationRequested)
                    return Interrupted;
                await Console.Error.WriteLineAsync($"error: {Terminal.Clean(PluginException.Describe(error))}");
                return 1;
            }
        });
        return command;
    }
}
