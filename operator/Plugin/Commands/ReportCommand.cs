// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.IO.Compression;
using System.Text;
using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Extensions.CustomResources;
using Raft.Operator.Planning;
using Raft.Operator.Plugin.Runtime;
using Raft.Protocol;

namespace Raft.Operator.Plugin.Commands;

/// <summary>Writes a support archive. It contains neither Secrets nor keys.</summary>
internal sealed class ReportCommand(Invocation call, RaftCluster cluster, ZipArchive archive)
{
    private const int LogLines = 10_000;

    private static readonly Option<string> Target = new("--file") { Description = "The archive. Default: CLUSTER-report-TIME.zip." };

    public static Command Create() =>
        new Command("report", "Save resources, events and logs, without Secrets or data.") { Flags.Cluster, Target }.Running(RunAsync);

    private static async Task RunAsync(Invocation call)
    {
        var cluster = await call.GetClusterAsync();
        var path = call.Get(Target) ?? $"{cluster.Name()}-report-{DateTime.UtcNow:yyyyMMdd-HHmmss}.zip";
        await using (var archive = await ZipFile.OpenAsync(path, ZipArchiveMode.Create, call.Stop))
            await new ReportCommand(call, cluster, archive).CollectAsync();
        Console.WriteLine($"Wrote {path}.");
    }

    private async Task CollectAsync()
    {
        var (name, selector) = (cluster.Name(), $"{Labels.Cluster}={cluster.Name()}");
        await AddAsync("raftcluster.yaml", () => Task.FromResult(YamlText.Of(ResourceApi.ToJson(cluster))));
        await AddAsync("status.yaml", async () => YamlText.Of(ResourceApi.ToJson(await ClusterSummary.ReadAsync(call, cluster))));
        await AddAllAsync<V1Pod>(selector);
        await AddAllAsync<V1StatefulSet>(selector);
        await AddAllAsync<V1PersistentVolumeClaim>(selector);
        await AddAllAsync<V1Service>(selector);
        await AddAllAsync<V1NetworkPolicy>(selector);
        await AddAllAsync<RaftBackupStore>();
        await AddAllAsync<RaftBackup>(belongs: one => one.Spec.ClusterRef.Name == name);
        await AddAllAsync<RaftBackupSchedule>(belongs: one => one.Spec.ClusterRef.Name == name);
        await AddAllAsync<RaftUser>(belongs: one => one.Spec.ClusterRef.Name == name);
        await AddAllAsync<RaftRole>(belongs: one => one.Spec.ClusterRef.Name == name);
        await AddAllAsync<RaftQuota>(belongs: one => one.Spec.ClusterRef.Name == name);
        await AddAllAsync<RaftRollback>(belongs: one => one.Spec.ClusterRef.Name == name);
        await AddAllAsync<Corev1Event>(belongs: one => one.InvolvedObject.Name?.Contains(name, StringComparison.Ordinal) == true);
        foreach (var member in cluster.Status.Members ?? [])
            await AddAsync($"{member.Name}.log", async () => await ReadLogsAsync(await call.Api.GetAsync<V1Pod>(member.Name)));
        await AddAsync("operator.log", ReadOperatorLogAsync);
    }

    private Task AddAllAsync<T>(string? selector = null, Func<T, bool>? belongs = null)
        where T : IKubernetesObject<V1ObjectMeta> => AddAsync($"{typeof(T).GetKubernetesTypeMetadata().PluralName}.yaml", async () =>
        {
            var objects = (await call.Api.ListAsync<T>(selector)).Where(belongs ?? (_ => true)).ToList();
            objects.ForEach(one => one.Metadata.ManagedFields = null);
            return YamlText.Of(ResourceApi.ToJson(objects));
        });

    /// <summary>Adds a file, or warns that it is missing. A report is needed most when parts are broken.</summary>
    private async Task AddAsync(string file, Func<Task<string>> read)
    {
        string text;
        try
        {
            text = await read();
        }
        catch (Exception error) when (!call.Stop.IsCancellationRequested)
        {
            text = $"# not collected: {Terminal.Clean(PluginException.Describe(error))}";
            await Console.Error.WriteLineAsync($"warning: {file} is {text[2..]}");
        }

        await using var writer = new StreamWriter(await archive.CreateEntry(file).OpenAsync(call.Stop));
        await writer.WriteAsync(text);
    }

    private async Task<string> ReadOperatorLogAsync()
    {
        var pods = await OperatorPods.FindAsync(call) ?? throw new PluginException("you may not list the pods of all namespaces");
        var lines = (await Task.WhenAll(pods.Select(ReadLogsAsync))).SelectMany(log => log.Split('\n'));
        return string.Join('\n', lines.Where(line => line.Contains($"{cluster.Namespace()}/{cluster.Name()}", StringComparison.Ordinal)));
    }

    private async Task<string> ReadLogsAsync(V1Pod pod)
    {
        var container = pod.Spec.Containers.FirstOrDefault(one => one.Name is ClusterNames.Container or "operator")?.Name;
        var text = new StringBuilder();
        foreach (var isPrevious in PodLogs.Containers(pod, container))
        {
            // The audit log names keys and users, and would crowd out the other lines.
            using var log = await PodLogs.OpenAsync(call, pod, container, isPrevious, withTimes: false);
            var lines = (await log.ReadToEndAsync(call.Stop)).Split('\n')
                .Where(static line => !line.StartsWith(AuditText.LineStart, StringComparison.Ordinal));
            text.AppendJoin('\n', lines.TakeLast(LogLines));
        }

        return text.ToString();
    }
}
