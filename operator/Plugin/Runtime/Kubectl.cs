// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>
/// Starts kubectl with the caller's flags. It makes all connections, so that every setting of a kubeconfig has the same effect as without
/// the plugin. A client library would ignore some of them, such as the user to impersonate.
/// </summary>
internal sealed class Kubectl(ParseResult parsed)
{
    private static readonly string Program = Environment.GetEnvironmentVariable("KUBECTL_PATH") ?? "kubectl";

    private readonly string[] _flags =
    [
        .. new[] { Flags.Context, Flags.Kubeconfig, Flags.As, Flags.AsUid }.Where(flag => parsed.GetValue(flag) is not null)
            .Select(flag => $"{flag.Name}={parsed.GetValue(flag)}"),
        .. (parsed.GetValue(Flags.AsGroup) ?? []).Select(group => $"{Flags.AsGroup.Name}={group}"),
    ];

    public static Process Start(ProcessStartInfo start)
    {
        SystemAuthorities.RestoreFor(start);
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception)
        {
            throw new PluginException($"cannot run {start.FileName}; install it, and add it to PATH");
        }
    }

    /// <summary>Returns the namespace of the current context, and whether the URL of its server has a path.</summary>
    public async Task<(string Namespace, bool HasServerPath)> ReadContextAsync(CancellationToken stop)
    {
        const string Fields = "--output=jsonpath={.contexts[0].context.namespace} {.clusters[0].cluster.server}";
        using var process = Start(new(Program, ["config", "view", "--minify", Fields, .. _flags])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        });
        var output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(stop), process.StandardError.ReadToEndAsync(stop));
        await process.WaitForExitAsync(stop);
        if (process.ExitCode == 0 && output[0].Split(' ', 2) is [var name, var server])
            return (name is "" ? "default" : name, Uri.TryCreate(server, UriKind.Absolute, out var url) && url.AbsolutePath != "/");

        var isImplicit = (parsed.GetValue(Flags.Context) ?? parsed.GetValue(Flags.Kubeconfig)) is null;
        return isImplicit && k8s.KubernetesClientConfiguration.IsInCluster()
            ? (k8s.KubernetesClientConfiguration.InClusterConfig().Namespace ?? "default", false)
            : throw new PluginException($"kubectl has no usable context; check KUBECONFIG and --context ({output[1].Trim()})");
    }

    /// <summary>Starts a command that serves until it is disposed of, and waits until it listens.</summary>
    public Task<KubectlServer> ServeAsync(string[] arguments, CancellationToken stop) =>
        KubectlServer.StartAsync(Program, [.. arguments, .. _flags], stop);
}
