// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.EndToEnd.Tests.Environment;

/// <summary>Thrown when a command exits with a nonzero code. The message contains its output.</summary>
internal sealed class CommandFailedException(string command, int code, string output)
    : Exception($"`{command}` failed with exit code {code}:\n{output}")
{
    public int Code { get; } = code;
}

/// <summary>Runs kubectl, helm and scripts with the environment variables that <c>make e2e</c> sets.</summary>
internal static class Command
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(6);

    /// <summary>Runs a command and returns its standard output.</summary>
    /// <exception cref="CommandFailedException">The exit code is not 0.</exception>
    public static async Task<string> RunAsync(string program, IEnumerable<string> arguments, string? input = null)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(timeout.Token);
            var errors = process.StandardError.ReadToEndAsync(timeout.Token);
            if (input is not null)
                await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
            await process.WaitForExitAsync(timeout.Token);
            return process.ExitCode == 0
                ? await output
                : throw new CommandFailedException(
                    $"{program} {string.Join(' ', start.ArgumentList)}", process.ExitCode, await errors + await output);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"`{program} {string.Join(' ', start.ArgumentList)}` did not end within {Timeout}");
        }
    }
}
