// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>Reads the logs that the kubelet keeps of a container: the current one, and the one before the last restart.</summary>
internal static class PodLogs
{
    /// <summary>Returns whether each log is the previous one, oldest first. Before a restart, both would be the same.</summary>
    public static bool[] Containers(V1Pod pod, string? container) =>
        pod.Status?.ContainerStatuses?.FirstOrDefault(one => one.Name == container)
        is { LastState.Terminated: not null, State.Waiting: null }
            ? [true, false]
            : [false];

    public static async Task<StreamReader> OpenAsync(Invocation call, V1Pod pod, string? container, bool isPrevious, bool withTimes) =>
        new(await call.Api.Client.CoreV1.ReadNamespacedPodLogAsync(
            pod.Name(), pod.Namespace(), container, previous: isPrevious, timestamps: withTimes, cancellationToken: call.Stop));
}
