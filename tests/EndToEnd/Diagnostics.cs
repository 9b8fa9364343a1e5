// SPDX-License-Identifier: Apache-2.0

using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests;

/// <summary>Collects information about the cluster when a scenario fails.</summary>
internal sealed class Diagnostics(EndToEndEnvironment environment)
{
    private const string Clusters = EndToEndEnvironment.Namespace;

    /// <summary>Writes a directory with one file for each command. If a command fails, its file contains the error.</summary>
    public async Task WriteReportAsync(string scenario, Exception failure)
    {
        var folder = Path.Combine(
            environment.Artifacts, string.Concat(scenario.Select(letter => char.IsLetterOrDigit(letter) ? letter : '-')));
        Directory.CreateDirectory(folder);
        await File.WriteAllTextAsync(Path.Combine(folder, "failure.txt"), failure.ToString());
        await SaveAsync(folder, "raftclusters.yaml", "get", "raftclusters", "-A", "-o", "yaml");
        await SaveAsync(folder, "backups.yaml", "get", "raftbackupstores,raftbackups,raftbackupschedules", "-A", "-o", "yaml");
        await SaveAsync(folder, "pods.txt", "get", "pods,jobs,pvc,statefulsets,nodes", "-A", "-o", "wide");
        await SaveAsync(folder, "describe-pods.txt", "describe", "pods", "-n", Clusters);
        await SaveAsync(folder, "events.txt", "get", "events", "-A", "--sort-by=.lastTimestamp");
        await SaveAsync(
            folder, "operator.log", "logs", "-n", OperatorRelease.Namespace, "-l", OperatorRelease.Selector, "--tail=-1", "--prefix");
        foreach (var pod in (await GetPodNamesAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var file = Path.GetFileName(pod);
            await SaveAsync(folder, $"{file}.log", "logs", "-n", Clusters, pod, "--tail=2000");
            await SaveAsync(folder, $"{file}.previous.log", "logs", "-n", Clusters, pod, "--tail=2000", "--previous");
        }
    }

    /// <summary>Summarizes the cluster for the failure message, because CI may not keep the report.</summary>
    public async Task<string> SummarizeAsync(string cluster)
    {
        var progress = await GetOutputAsync(
            "get", "raftcluster", cluster, "-n", Clusters, "-o",
            """jsonpath={.status.phase}: {.status.conditions[?(@.type=="Progressing")].message}""");
        var objects = await GetOutputAsync(
            "get", "pvc,pods", "-n", Clusters, "-l", $"raft.io/cluster={cluster}", "-o",
            "jsonpath={range .items[*]}{.metadata.name} is {.status.phase} {.status.containerStatuses[*].state.waiting.reason}; {end}");
        return $"{progress}\n{objects}";
    }

    private async Task<string> GetPodNamesAsync()
    {
        try
        {
            return await environment.Kubernetes.KubectlAsync("get", "pods", "-n", Clusters, "-o", "name");
        }
        catch (Exception exception) when (exception is CommandFailedException or TimeoutException)
        {
            return string.Empty;
        }
    }

    private async Task SaveAsync(string folder, string file, params string[] arguments) =>
        await File.WriteAllTextAsync(Path.Combine(folder, file), await GetOutputAsync(arguments));

    private async Task<string> GetOutputAsync(params string[] arguments)
    {
        try
        {
            return await environment.Kubernetes.KubectlAsync(arguments);
        }
        catch (Exception exception) when (exception is CommandFailedException or TimeoutException)
        {
            return exception.Message;
        }
    }
}
