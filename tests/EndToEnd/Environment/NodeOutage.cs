// SPDX-License-Identifier: Apache-2.0

using k8s;

namespace Raft.EndToEnd.Tests.Environment;

/// <summary>Keeps nodes out of service until this object is disposed.</summary>
internal sealed class NodeOutage(KubernetesAccess kubernetes, params string[] nodes) : IAsyncDisposable
{
    /// <summary>Cordons the nodes and moves the operator off them, so that it observes the whole outage.</summary>
    public async Task EvacuateOperatorAsync()
    {
        await kubernetes.KubectlAsync(["cordon", .. nodes]);
        foreach (var node in nodes)
        {
            await kubernetes.KubectlAsync(
                "delete", "pod", "--namespace", OperatorRelease.Namespace, "--field-selector", $"spec.nodeName={node}");
        }
    }

    public Task StopAsync() => Task.WhenAll(nodes.Select(kubernetes.Machine.StopNodeAsync));

    public Task IsolateAsync() => Task.WhenAll(nodes.Select(kubernetes.Machine.IsolateNodeAsync));

    public async ValueTask DisposeAsync()
    {
        // The kubelet recreates a deleted Node object when it starts.
        foreach (var node in (await kubernetes.Client.CoreV1.ListNodeAsync()).Items.Select(node => node.Metadata.Name).Intersect(nodes))
            await kubernetes.KubectlAsync("uncordon", node);
        foreach (var node in nodes)
        {
            await kubernetes.Machine.StartNodeAsync(node);
            await Until.NoProblemAsync($"the return of {node}", TimeSpan.FromMinutes(3), async cancellationToken =>
                (await kubernetes.Client.CoreV1.ReadNodeAsync(node, cancellationToken: cancellationToken)).Spec.Taints
                    is [var taint, ..] ? $"it has {taint.Key}" : null);
        }
    }
}
