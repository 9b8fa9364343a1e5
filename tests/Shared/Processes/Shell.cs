// SPDX-License-Identifier: Apache-2.0

using System.ComponentModel;
using System.Diagnostics;

namespace Raft.Processes;

/// <summary>Runs external commands.</summary>
public static class Shell
{
    /// <summary>Runs a command and waits for it to exit. Arguments are separated by single spaces.</summary>
    /// <exception cref="InvalidOperationException">The exit code is not 0. The message contains the output.</exception>
    public static async Task<string> RunAsync(string command)
    {
        var (exitCode, output) = await TryAsync(command);
        return exitCode == 0
            ? output
            : throw new InvalidOperationException($"'{command}' failed with exit code {exitCode}: {output.Trim()}");
    }

    /// <summary>Runs a command that may fail. The exit code is -1 if the command does not exist.</summary>
    public static async Task<(int ExitCode, string Output)> TryAsync(string command)
    {
        var words = command.Split(' ');
        var start = new ProcessStartInfo(words[0], words[1..]) { RedirectStandardOutput = true, RedirectStandardError = true };
        try
        {
            using var process = Process.Start(start)!;
            var output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
            await process.WaitForExitAsync();
            return (process.ExitCode, output[0] + output[1]);
        }
        catch (Win32Exception error)
        {
            return (-1, error.Message);
        }
    }
}
