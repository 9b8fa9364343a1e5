// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;

namespace Raft.Agent.Tests.Moving;

/// <summary>Runs <c>raft-server tenants raise-revision</c>.</summary>
internal static class RaiseRun
{
    /// <summary>Returns the output of the command.</summary>
    public static async Task<string> OfAsync(LocalCluster target, string[] flags, int expected = 0)
    {
        await using var process = ChildProcess.Start(
            ServerProgram.Raft.Path, ["tenants", "raise-revision", $"--endpoints={target.Endpoints}", .. flags]);
        Assert.True(await process.WaitForExitAsync() == expected, process.Output);
        return process.Output;
    }

    public static Task<string> AboveAsync(LocalCluster target, LocalCluster source) =>
        OfAsync(target, ["--above", source.Members[0].ClientUrl]);
}
