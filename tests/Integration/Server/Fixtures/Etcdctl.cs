// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Server.Tests.Fixtures;

internal static class Etcdctl
{
    /// <summary>
    /// Runs etcdctl and returns its output. The test fails if the command fails. The timeouts allow for the first connection to a new
    /// server on a busy machine. The dial timeout also applies to the login.
    /// </summary>
    public static Task<string> RunAsync(string endpoints, params string[] arguments) => RunProgramAsync("etcdctl", endpoints, arguments);

    /// <summary>Like <see cref="RunAsync"/>, but with the etcdctl of <see cref="EtcdRelease"/> instead of the system's version.</summary>
    public static Task<string> RunRecentAsync(string endpoints, params string[] arguments) =>
        RunProgramAsync(Path.Combine(EtcdRelease.Folder, "etcdctl"), endpoints, arguments);

    /// <summary>Runs etcdctl and returns its exit code and output.</summary>
    public static Task<(int ExitCode, string Output)> TryAsync(string endpoints, params string[] arguments) =>
        TryProgramAsync("etcdctl", endpoints, arguments);

    private static async Task<string> RunProgramAsync(string program, string endpoints, string[] arguments)
    {
        var (exitCode, output) = await TryProgramAsync(program, endpoints, ["--dial-timeout=30s", "--command-timeout=60s", .. arguments]);
        Assert.True(exitCode == 0, $"etcdctl {string.Join(' ', arguments)}: {output}");
        return output;
    }

    private static async Task<(int ExitCode, string Output)> TryProgramAsync(string program, string endpoints, string[] arguments)
    {
        var start = new ProcessStartInfo(program) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["ETCDCTL_API"] = "3";
        start.ArgumentList.Add($"--endpoints={endpoints}");
        foreach (var argument in arguments)
        {
            start.ArgumentList.Add(argument);
        }

        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, await output + await error);
    }
}
