// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests;

internal static class Helm
{
    /// <summary>Runs Helm and returns its output. On failure, throws an exception that includes stderr.</summary>
    public static Task<string> RunAsync(params string[] arguments) => Tool.RunAsync("helm", arguments);

    /// <summary>Returns the notes that Helm prints after installing a chart.</summary>
    public static async Task<string> NotesAsync(ApiServer server, string chart, params string[] settings) =>
        (await RunAsync([
            "install", "charted", Repository.Find(chart), "--dry-run=client", "--kubeconfig", server.Kubeconfig, "--namespace", "x",
            .. settings,
        ])).Split("\nNOTES:\n")[1];
}
