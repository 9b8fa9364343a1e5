// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Scripts.Tests;

/// <summary>Runs a test script in separate network and mount namespaces, so that it cannot change the host's network or mounts.</summary>
internal static class IsolatedScript
{
    /// <param name="script">The name of a script in this project.</param>
    /// <param name="folder">The directory of the scripts under test, relative to the repository root.</param>
    public static async Task AssertSucceedsAsync(string script, string folder)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.UserName == "root", "network namespaces require root on Linux");
        var start = new ProcessStartInfo(
            "unshare",
            ["--net", "--mount", SimulatedMachine.FullPath($"tests/Integration/Scripts/{script}"), SimulatedMachine.FullPath(folder)])
        {
            RedirectStandardError = true,
        };

        using var process = Process.Start(start)!;
        var errors = await process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.True(process.ExitCode == 0, errors);
    }
}
