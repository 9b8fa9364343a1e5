// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Operator.Host.Tests.Kubernetes;

internal static class PluginProcess
{
    public static async Task<(int Code, string Output, string Errors)> RunAsync(string kubeconfig, string command)
    {
        using var process = Process.Start(new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "Raft.Operator.Plugin"), command)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["KUBECONFIG"] = kubeconfig, ["KUBECTL_PATH"] = Tool.Find("kubectl") },
        })!;
        var streams = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode, streams[0], streams[1]);
    }
}
