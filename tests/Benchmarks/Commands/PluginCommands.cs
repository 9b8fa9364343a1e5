// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Servers;
using Raft.Processes;

namespace Raft.Benchmarks.Commands;

/// <summary>
/// Times <c>kubectl raft</c> against a real API server without an operator or nodes. <c>status</c> therefore tries to forward a port to
/// each member, which the API server refuses, and then shows the recorded state.
/// </summary>
internal sealed class PluginCommands(ServerKind kind, CommandPrograms programs, DirectoryInfo data, CancellationToken stop)
{
    public async Task MeasureAsync(CommandRows rows)
    {
        await using var store = new MeasuredCluster(kind, data, size: 1);
        await store.StartAsync();
        await using var server = new KubeApiServer(programs.ApiServer, [store.Members[0].ClientUrl], stop);
        await server.StartAsync();
        var folder = data.CreateSubdirectory($"plugin-{Guid.NewGuid():N}");
        try
        {
            var variables = await ConfigureKubectlAsync(server, folder);
            await InstallDefinitionsAsync(new("kubectl", variables, stop));
            var plugin = new TimedProgram(programs.Plugin, variables, stop);
            await MeasureAsync(server, plugin, rows, members: 3, backups: 5);
            await MeasureAsync(server, plugin, rows, members: 7, backups: 200);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task MeasureAsync(KubeApiServer server, TimedProgram plugin, CommandRows rows, int members, int backups)
    {
        var @namespace = $"members-{members}";
        await new RecordedObjects(server, @namespace).CreateAsync(members, backups);
        await MeasureCommandAsync(
            $"status without nodes, {members} members", ["status", RecordedObjects.Cluster], $"Fault tolerance:   {members / 2} member");
        await MeasureCommandAsync($"plan of a new cluster, {members} members", ["plan", RecordedObjects.NewCluster], $"{members} pods");
        await MeasureCommandAsync($"backups, {backups} backups", ["backups"], RecordedObjects.BackupName(backups - 1));

        Task MeasureCommandAsync(string title, string[] arguments, string expected) =>
            rows.MeasureAsync($"kubectl raft {title}", () => plugin.RunAsync([.. arguments, $"--namespace={@namespace}"], expected));
    }

    /// <summary>Writes a kubeconfig, and returns the variables that keep kubectl away from the user's own files and clusters.</summary>
    private async Task<Dictionary<string, string>> ConfigureKubectlAsync(KubeApiServer server, DirectoryInfo folder)
    {
        var path = Path.Combine(folder.FullName, "kubeconfig");
        var token = server.Http.DefaultRequestHeaders.Authorization!.Parameter;
        var kubeconfig = $$"""
            apiVersion: v1
            kind: Config
            current-context: local
            contexts: [{name: local, context: {cluster: local, user: admin} }]
            clusters: [{name: local, cluster: {server: "{{server.Http.BaseAddress}}", insecure-skip-tls-verify: true} }]
            users: [{name: admin, user: {token: "{{token}}"} }]
            """;
        await File.WriteAllTextAsync(path, kubeconfig, stop);
        return new() { ["KUBECONFIG"] = path, ["KUBECACHEDIR"] = folder.FullName };
    }

    private async Task InstallDefinitionsAsync(TimedProgram kubectl)
    {
        await kubectl.RunAsync(["create", $"--filename={programs.Crds}"], "created");
        await kubectl.RunAsync(["wait", "--for=condition=Established", $"--filename={programs.Crds}"], "condition met");
    }
}
