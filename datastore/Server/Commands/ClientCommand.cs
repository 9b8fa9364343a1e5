// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using System.Security.Cryptography;
using Grpc.Core;
using Raft.Client;
using Raft.Client.Commands;
using Raft.Server.Settings;

namespace Raft.Server.Commands;

/// <summary>Runs a command that connects to a cluster, and turns its failures into messages and exit codes.</summary>
internal static class ClientCommand
{
    /// <param name="texts">The arguments for which the parser would take a misspelled flag.</param>
    public static async Task<int> RunAsync(
        Command command, string[] arguments, TextWriter output, TextWriter error, params Argument[] texts)
    {
        ConnectionFlags.All.ToList().ForEach(command.Add);
        try
        {
            var root = new Command("raft-server") { new HelpOption(), command };
            var parsed = root.Parse(arguments, new() { ResponseFileTokenReplacer = null });
            var unknown = parsed.Errors.Count == 0 && parsed.CommandResult.Command.Arguments.Count > 0 && !arguments.Contains("--")
                && texts.SelectMany(text => parsed.GetResult(text)?.Tokens ?? []).FirstOrDefault(IsFlag) is { } flag
                    ? $"unknown flag {flag.Value}; write -- before an argument that starts with a dash"
                    : null;
            return (unknown ?? parsed.Errors.Select(Explain).FirstOrDefault()) is { } mistake
                ? throw new SettingException(mistake)
                : await parsed.InvokeAsync(new() { EnableDefaultExceptionHandler = false, Output = output, Error = error });
        }
        catch (Exception problem) when (
            problem is SettingException or IOException or UnauthorizedAccessException or CryptographicException or ArgumentException
                or FormatException)
        {
            await error.WriteLineAsync($"{problem.Message.TrimEnd('.')}. 'raft-server {command.Name} --help' describes the commands.");
            return OptionsReader.BadSettings;
        }
        catch (RpcException problem)
        {
            await error.WriteLineAsync($"The request failed: {Describe(problem)}");
            return 1;
        }
    }

    public static string Describe(RpcException problem) => problem switch
    {
        _ when problem.DescribeConnection() is { } cause =>
            $"{cause} (check that the members are running, and --endpoints and the TLS flags)",
        { StatusCode: StatusCode.Unimplemented } => "the member is etcd, which lacks this command",
        _ => problem.Status.Detail,
    };

    private static string Explain(ParseError problem) =>
        problem.SymbolResult is ArgumentResult { Tokens: [], Parent: CommandResult } missing
            ? $"{missing.Argument.Name} is missing"
            : problem.Message;

    private static bool IsFlag(Token token) => token.Value is ['-', _, ..];
}
