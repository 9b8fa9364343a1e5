// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Scripts.Tests;

public sealed class PlainClusterTests
{
    /// <summary>
    /// Regression test: on a machine with Docker installed, the plain (non-Docker) cluster hung, because its nodes could not reach each
    /// other.
    /// </summary>
    [Fact]
    public async Task Nodes_can_connect_even_if_docker_drops_forwarded_packets()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.UserName == "root", "network namespaces require root on Linux");
        var start = new ProcessStartInfo(
            "unshare",
            ["--net", "--mount", SimulatedMachine.FullPath(
                "tests/Integration/Scripts/connect-nodes.sh"), SimulatedMachine.FullPath("tests/EndToEnd/cluster")])
        {
            RedirectStandardError = true,
        };

        using var process = Process.Start(start)!;
        var errors = await process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.True(process.ExitCode == 0, errors);
    }
}
