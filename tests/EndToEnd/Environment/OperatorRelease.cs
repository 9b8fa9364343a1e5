// SPDX-License-Identifier: Apache-2.0

namespace Raft.EndToEnd.Tests.Environment;

/// <summary>The operator's Helm release.</summary>
internal sealed class OperatorRelease(KubernetesAccess kubernetes, string registry, string tag, string agentTag)
{
    public const string Namespace = "raft-system";
    public const string Release = "raft-operator";
    public const string Selector = "app.kubernetes.io/name=raft-operator";

    private string Chart => Path.Combine(kubernetes.Repository, "charts/raft-operator");

    /// <summary>Installs or upgrades the release with additional <c>--set</c> values, and waits until it is ready.</summary>
    public Task InstallAsync(params string[] settings) => kubernetes.HelmAsync(
        [
            "upgrade", "--install", Release, Chart, "--namespace", Namespace, "--create-namespace", "--wait", "--timeout", "3m",
            "--set", $"image.repository={registry}/raft-operator,image.tag={tag}",
            "--set", $"backups.enabled=true,backups.agentImage.repository={registry}/raft-agent,backups.agentImage.tag={agentTag}",
            .. settings.SelectMany(setting => new[] { "--set", setting }),
        ]);

    /// <summary>Replaces the operator with that of a released commit, from that commit's chart.</summary>
    public async Task InstallReleasedAsync(string commit)
    {
        await UninstallAsync();
        var chart = Processes.ToolCache.GetPath($"releases/{commit}/source/charts/raft-operator", "tests/build-releases.sh images");
        await kubernetes.HelmAsync(
            "install", Release, chart, "--namespace", Namespace, "--wait", "--timeout", "3m",
            "--set", $"image.repository={registry}/raft-operator,image.tag={commit}",
            "--set", $"backups.enabled=true,backups.agentImage.repository={registry}/raft-agent,backups.agentImage.tag={commit}");
    }

    public Task UninstallAsync() => kubernetes.HelmAsync("uninstall", Release, "--namespace", Namespace, "--wait", "--timeout", "2m");

    /// <summary>
    /// Deletes the pods without a grace period, as in a power failure, so that they do not release their lease or complete their
    /// work.
    /// </summary>
    public Task KillAsync() => kubernetes.KubectlAsync(
        "delete", "pod", "--namespace", Namespace, "--selector", Selector, "--grace-period=0", "--force", "--wait=false");

    /// <summary>
    /// Kills the operator at regular intervals until the task is complete. Returns the number of times the operator was killed.
    /// </summary>
    public async Task<int> KillWhileAsync(Task work, int times, TimeSpan interval)
    {
        var kills = 0;
        while (kills < times && await Task.WhenAny(work, Task.Delay(interval)) != work)
        {
            await KillAsync();
            kills++;
        }

        await work;
        return kills;
    }
}
