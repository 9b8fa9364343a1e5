// SPDX-License-Identifier: Apache-2.0

namespace Raft.Processes;

/// <summary>Gives any server a slower disk, with <c>slow-syncs.c</c>. Needs gcc, and Linux 5.19.</summary>
public static class SlowSyncs
{
    /// <summary>Returns the start of a command line that runs the remaining words with a delay before each sync.</summary>
    /// <param name="folder">Receives the compiled program.</param>
    public static async Task<string[]> CreateLauncherAsync(string folder, TimeSpan delay)
    {
        var program = Path.Combine(folder, "slow-syncs");
        var source = Path.Combine(AppContext.BaseDirectory, "slow-syncs.c");
        await using var compiler = ChildProcess.Start("gcc", ["-O2", "-Wall", "-Wextra", "-Werror", "-pthread", "-o", program, source]);
        return await compiler.WaitForExitAsync() == 0
            ? [program, $"{(long)delay.TotalMicroseconds}"]
            : throw new InvalidOperationException($"cannot compile {source}: {compiler.Output}");
    }
}
