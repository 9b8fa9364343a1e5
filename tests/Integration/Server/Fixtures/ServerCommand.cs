// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Tests.Fixtures;

/// <summary>Runs the server executable until it exits.</summary>
internal static class ServerCommand
{
    /// <summary>Exit code for invalid settings.</summary>
    public const int InvalidSettings = 64;

    /// <summary>Exit code if the server cannot start or a command fails.</summary>
    public const int Failed = 65;

    /// <summary>Exit code if the member's data is damaged. The operator then replaces the member.</summary>
    public const int DataDamaged = 74;

    public static async Task<(int ExitCode, string Output)> RunAsync(params string[] arguments)
    {
        await using var process = ChildProcess.Start(ServerProgram.Raft.Path, arguments);
        return (await process.WaitForExitAsync(), process.Output);
    }
}
