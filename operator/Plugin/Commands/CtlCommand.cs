// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Diagnostics;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

internal static class CtlCommand
{
    private static readonly (string Variable, string File)[] Files = [("CACERT", "ca.crt"), ("CERT", "tls.crt"), ("KEY", "tls.key")];

    private static readonly Option<string> Member = new("--member")
    {
        Description = "The member's pod, such as sample-2, even if it is sick. Default: the leader, or another member that serves.",
    };

    public static Command Create(string[] arguments) =>
        new Command("ctl", "Run etcdctl with the arguments after --, connected to a member.")
        {
            Flags.Cluster, Member, MemberTunnel.SecretFlag,
        }.Running(call => RunAsync(call, arguments));

    private static async Task RunAsync(Invocation call, string[] arguments)
    {
        if (arguments is [])
            throw new PluginException("give the arguments for etcdctl after --, as in: kubectl raft ctl -- member list");

        var asksForStatus = arguments.SkipWhile(word => word != "endpoint").Contains("status");
        var cluster = await call.GetClusterAsync();
        using var tunnel = await (call.Get(Member) is { } pod
            ? MemberTunnel.OpenAsync(call, cluster, pod)
            : MemberTunnel.OpenAsync(call, cluster, acceptsLearner: asksForStatus));
        var start = new ProcessStartInfo("etcdctl", arguments);
        using var relay = tunnel.Credentials is null ? null : new TlsRelay(tunnel, call.Stop);
        start.Environment["ETCDCTL_ENDPOINTS"] = $"{(relay is null ? "http" : "https")}://127.0.0.1:{relay?.Port ?? tunnel.Forward.Port}";
        if (tunnel.Login is var (user, password))
            start.Environment["ETCDCTL_USER"] = $"{user}:{password}";

        var folder = Directory.CreateTempSubdirectory("kubectl-raft-"); // only the caller can read it
        try
        {
            foreach (var (variable, file) in Files)
            {
                start.Environment.Remove($"ETCDCTL_{variable}");
                if (relay?.Files[file] is not { } content)
                    continue;
                var path = start.Environment[$"ETCDCTL_{variable}"] = Path.Combine(folder.FullName, file);
                await File.WriteAllBytesAsync(path, content, call.Stop);
            }

            using var process = Kubectl.Start(start);
            await using var interruption = call.Stop.Register(process.Kill);
            await process.WaitForExitAsync(CancellationToken.None);
            call.ExitCode = process.ExitCode;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
