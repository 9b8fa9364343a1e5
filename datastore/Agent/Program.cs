// SPDX-License-Identifier: Apache-2.0

using System.Collections;
using System.Runtime.InteropServices;
using Raft.Agent.Commands;
using Raft.AgentApi;
using Raft.Client.Connections;

namespace Raft.Agent;

internal static class Program
{
    private static async Task<int> Main(string[] arguments)
    {
        if (arguments is ["--version"])
        {
            Console.WriteLine($"raft-agent {typeof(Program).Assembly.GetName().Version!.ToString(3)}");
            return 0;
        }

        HomeDirectory.ProvideIfMissing();
        using var stopping = new CancellationTokenSource();
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Stop); // .NET leaves it ignored under nohup

        return arguments.Length == 0 && Environment.GetEnvironmentVariable(AgentProtocol.TaskVariable) is { } json
            ? await RunTaskAsync(json, stopping.Token)
            : await RunCommandAsync(arguments, stopping.Token);

        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stopping.Cancel();
        }
    }

    private static Task<int> RunCommandAsync(string[] arguments, CancellationToken stopping)
    {
        var environment = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .ToDictionary(static entry => (string)entry.Key, static entry => (string)entry.Value!);
        foreach (var (name, value) in ProviderVariables.FindRepairs(environment))
            Environment.SetEnvironmentVariable(name, value);
        return AgentCommand.RunAsync(arguments, environment, Console.Out, Console.Error, stopping);
    }

    /// <summary>Runs a task of the operator.</summary>
    private static async Task<int> RunTaskAsync(string json, CancellationToken stopping)
    {
        if (ReadTask(json) is not { } task)
            return AgentExitCodes.InvalidTask;

        using var logging = LoggerFactory.Create(builder => builder.AddSimpleConsole(
            line => (line.SingleLine, line.UseUtcTimestamp, line.TimestampFormat) = (true, true, "yyyy-MM-ddTHH:mm:ss.fffZ ")));
        var logger = logging.CreateLogger("Raft.Agent");
        var runner = new TaskRunner(logger);
        await using var endpoint = task.StatusUrl is { } url ? await StatusEndpoint.StartAsync(url, () => runner.Status) : null;
        var result = await runner.RunAsync(task, stopping);
        try
        {
            await File.WriteAllTextAsync(task.ResultPath, AgentProtocol.Encode(result), CancellationToken.None);
            return result.Failure?.ExitCode ?? 0;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            logger.LogError("Failed to write the result: {Error}", error.Message);
            return AgentExitCodes.TemporaryFailure;
        }
    }

    private static AgentTask? ReadTask(string json)
    {
        try
        {
            return AgentProtocol.DecodeTask(json);
        }
        catch (FormatException error)
        {
            Console.Error.WriteLine($"{AgentProtocol.TaskVariable} is invalid: {error.Message}");
            return null;
        }
    }
}
